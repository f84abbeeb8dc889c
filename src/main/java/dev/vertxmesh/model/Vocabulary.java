package dev.vertxmesh.model;

import dev.vertxmesh.model.MeshEvent.Subject;

/**
 * The terminology of a message. The code that creates a message chooses it, because a finished
 * message may quote an application and must not be reworded.
 */
public enum Vocabulary {
  /** Ranks, procs and actors. */
  MESH,
  /** Replicas and their JVMs. */
  SERVICE;

  private static final String SEE_LOG = "; see `mesh logs ";

  public static Vocabulary of(boolean isService) {
    return isService ? SERVICE : MESH;
  }

  public String choose(String ofMesh, String ofService) {
    return this == SERVICE ? ofService : ofMesh;
  }

  /** Names ranks, as in "rank 0" and "replicas 0-2". */
  public String named(Ranks ranks) {
    return choose(ranks.named(), (ranks.size() == 1 ? "replica " : "replicas ") + ranks);
  }

  /** Counts ranks, as in "1 replica" and "4 ranks". */
  public String counted(int ranks) {
    return ranks + choose(" ranks", ranks == 1 ? " replica" : " replicas");
  }

  /**
   * Describes how ranks have terminated. For a service, the text ends with a pointer to the log of
   * {@code proc}.
   */
  public String terminated(Ranks ranks, MeshEvent end, String proc) {
    if (this == MESH || end.subject().kind() == Subject.Kind.HOST) {
      return named(ranks) + ": " + end.event();
    }
    String verb = end.isFailure() ? " failed: " : " stopped: ";
    return named(ranks) + verb + end.cause().message() + seeLog(proc);
  }

  /** Describes the requests that a stop interrupted at its timeout. */
  public static String interrupted(int requests) {
    return requests == 1 ? "1 request was interrupted" : requests + " requests were interrupted";
  }

  /** The suffix of an error message that points to the log of {@code proc}. */
  public static String seeLog(String proc) {
    return SEE_LOG + proc + "`";
  }

  /** Removes what {@link #seeLog} has added: only the answer to a command points to a log. */
  public static String withoutLog(String failure) {
    int end = failure.endsWith("`") ? failure.lastIndexOf(SEE_LOG) : -1;
    return end < 0 ? failure : failure.substring(0, end);
  }

  /** Says that confirmed casts were not processed. */
  public static String dropped(long casts) {
    return casts + (casts == 1 ? " confirmed cast was" : " confirmed casts were") + " dropped";
  }
}
