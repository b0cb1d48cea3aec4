package io.milena.share.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.milena.share.group.ShareRequest;
import java.util.List;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.junit.jupiter.api.Test;

/** Tests that a client cannot choose a member ID that gives it the locks of another user. */
class ShareSessionTest {

  private static String ownerId(String user, String memberId) {
    return new ShareSession.Id("group", memberId, new KafkaPrincipal("User", user)).ownerId();
  }

  @Test
  void usersNeverShareALockOwner() {
    assertThat(
            List.of(ownerId("ana", "member"), ownerId("bob", "member"), ownerId("an", "amember")))
        .doesNotHaveDuplicates();
    assertThat(ownerId("bob", ShareRequest.HTTP_MEMBER_PREFIX + "token User:ana"))
        .doesNotStartWith(ShareRequest.HTTP_MEMBER_PREFIX);
  }
}
