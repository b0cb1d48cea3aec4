package io.milena.common.notation;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Turns records into the text of a CSV file, piece by piece. It is not thread-safe. */
public interface CsvExport {

  void add(CsvRecord record);

  /** Returns about how many characters {@link #take} would return, and 0 only if there are none. */
  int size();

  /** Removes and returns the text so far. The first piece begins with the headings. */
  String take();

  /**
   * Returns an export with a row of {@link CsvRecord#COLUMNS} for each record.
   *
   * @param marksTransactions whether to add the column {@code transaction}
   * @param hasStored whether to add the column {@code stored}, and a byte order mark
   */
  static CsvExport ofRecords(boolean marksTransactions, boolean hasStored) {
    List<String> headings = new ArrayList<>(CsvRecord.COLUMNS);
    if (marksTransactions) {
      headings.add(CsvRecord.TRANSACTION);
    }
    if (hasStored) {
      headings.add(CsvRecord.STORED);
    }
    return new CsvExport() {
      private StringBuilder text =
          new StringBuilder(hasStored ? Spreadsheet.BYTE_ORDER_MARK : "")
              .append(Spreadsheet.RECORDS.row(headings));

      @Override
      public void add(CsvRecord record) {
        List<@Nullable String> cells = record.cells();
        if (marksTransactions) {
          cells.add(record.transaction());
        }
        if (hasStored) {
          cells.add(record.stored());
        }
        text.append(Spreadsheet.RECORDS.row(cells));
      }

      @Override
      public int size() {
        return text.length();
      }

      @Override
      public String take() {
        String taken = text.toString();
        text = new StringBuilder();
        return taken;
      }
    };
  }
}
