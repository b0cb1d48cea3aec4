package io.milena.share.actor;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.broker.coordinator.Moment;
import io.milena.common.budget.RecordLimits;
import io.milena.metadata.config.group.EffectiveGroupConfig;
import io.milena.share.DeliveryTerms;
import io.milena.share.FailureCause;
import io.milena.share.Redrive;
import io.milena.share.partition.SharePartition;
import io.milena.share.partition.StateLimits;
import io.milena.share.state.ShareState;
import io.milena.storage.batch.BatchReader;
import io.milena.storage.batch.LogRecord;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class RecordExaminerTest {

  @Test
  void jobThatIsTooLargeForTheFilterFailsUnlessItIsRedriven() {
    Moment now = new Moment(0, 0);
    var config = EffectiveGroupConfig.of(Map.of("share.filter", "field.a = 1")).share();
    var partition =
        new SharePartition(new ShareState(0, 0, List.of()), config, StateLimits.DEFAULT, now);
    var examiner =
        new RecordExaminer(
            partition, new BatchDecoder(), _ -> job -> job.value() != null, () -> -1);
    examiner.update(config);
    var large = new SimpleRecord(new byte[RecordLimits.RECORD_BYTES_MAX + 1]);

    try (BatchReader reader =
        BatchReader.open(Redrive.batchOf(List.of(large), true).firstBatch())) {
      reader.advance();
      LogRecord job = reader.read();

      assertThat(examiner.termsOf(job, false, now).cause()).isEqualTo(FailureCause.TOO_LARGE);
      assertThat(examiner.termsOf(job, true, now)).isEqualTo(DeliveryTerms.NONE);
    }
  }
}
