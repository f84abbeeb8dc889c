package ledger;

import java.io.File;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import ledger.Entry.Kind;

/**
 * The application's database, which no network partition affects. All JVMs append to one file, so
 * the order of its lines is the order of the events.
 */
public final class Ledger {

  private final String node = System.getProperty("ledger.node");
  private final File directory = new File(System.getProperty("ledger.directory"));
  private final FileOutputStream file;

  /** Opens the ledger that the system properties name. */
  public Ledger() throws IOException {
    file = new FileOutputStream(new File(directory, "ledger"), true);
  }

  String node() {
    return node;
  }

  void write(Kind kind, String subject, String text) {
    write(kind, subject, 0, 0, text);
  }

  void write(Kind kind, String subject, int rank, long token, String text) {
    String thread = Thread.currentThread().getName();
    Entry entry =
        new Entry(Instant.now().toString(), node, thread, kind, subject, rank, token, text);
    try {
      file.write((entry + "\n").getBytes(StandardCharsets.UTF_8));
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** A count is stored as the length of a file, which a kill cannot leave half written. */
  long loadCount(String key) {
    return countFile(key).length();
  }

  void storeCount(String key, long count) {
    try (RandomAccessFile stored = new RandomAccessFile(countFile(key), "rw")) {
      stored.setLength(count);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  private File countFile(String key) {
    return new File(directory, "counts/" + key);
  }
}
