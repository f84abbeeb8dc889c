package ledger;

/**
 * One line of the ledger.
 *
 * @param subject the name of a mesh, an address, a health check or a command
 * @param token the fencing token of the verticle, or 0 if no verticle wrote the line
 */
public record Entry(
    String time,
    String node,
    String thread,
    Kind kind,
    String subject,
    int rank,
    long token,
    String text) {

  /** What has happened. */
  public enum Kind {
    STARTED,
    /** A verticle has begun a message or a timer. */
    WORKED,
    STOPPED,
    ANSWERED,
    /** A request has failed. */
    FAILED,
    HEALTHY,
    UNHEALTHY,
    /** The JVM has completed its start, or a command. */
    DONE
  }

  /** Reads what {@link #toString} has written. */
  public static Entry parse(String line) {
    String[] fields = line.split("\t", 8);
    return new Entry(
        fields[0],
        fields[1],
        fields[2],
        Kind.valueOf(fields[3]),
        fields[4],
        Integer.parseInt(fields[5]),
        Long.parseLong(fields[6]),
        fields[7]);
  }

  @Override
  public String toString() {
    return String.join(
        "\t",
        time,
        node,
        thread,
        kind.name(),
        subject,
        Integer.toString(rank),
        Long.toString(token),
        text.replace('\n', ' '));
  }
}
