package dev.vertxmesh.service;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Ranks;
import dev.vertxmesh.protocol.ErrorCode;
import dev.vertxmesh.protocol.ErrorCode.RequestRejectedException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Restates what agents and controllers say about ranks, procs and actors in the terms of a service.
 * Only their own phrases are replaced, so the messages of an application stay as they are.
 */
public record ServiceText(String service) {

  /** The id of a proc; the group is its rank. */
  public static final Pattern PROC_ID =
      Pattern.compile("[\\w.-]{1,100}?\\.(\\d+)\\.e[0-9a-z]+(?:\\.\\d+)?(?![\\w-])");

  /** What precedes the id of the proc whose log explains a failure. */
  public static final String SEE_LOG = "; see `mesh logs ";

  /** How much of the first line of its cause the sentence of an event has. */
  public static final int LONGEST_CAUSE = 400;

  private static final String RANKS = "(\\d++(?:[,-]\\d++)*+)";
  private static final Pattern PROC = Pattern.compile("\\bproc " + PROC_ID);
  private static final Pattern LEADING_RANKS =
      Pattern.compile(
          "(?<=^|[:;,] )rank(s? "
              + RANKS
              + ")(?=: | on replica | do(es)? not run| did not |, has not | are not all )");
  private static final Pattern REPEATED =
      Pattern.compile("(replicas? " + RANKS + ")(?:(?: on|:) replica \\d+\\b)++");
  private static final Pattern FAILED_AGAIN =
      Pattern.compile("(replicas? " + RANKS + ") failed: replica \\d+\\b(:?)");

  private static final Map<String, String> PHRASES =
      Map.ofEntries(
          Map.entry("its actors are migrating", "switching its traffic"),
          Map.entry("its actors did not move in time", "the new JVM did not take over in time"),
          Map.entry("its proc stays", "its old JVM stays"),
          Map.entry("asked to: it is unhealthy", "it is unhealthy"),
          Map.entry("its proc was replaced", "its JVM was replaced"),
          Map.entry("its proc is replaced", "its JVM is replaced"),
          Map.entry("its proc does not run yet", "its JVM does not run yet"),
          Map.entry("its proc mesh was scaled down", "the service was scaled down"),
          Map.entry("its proc mesh has stopped", "the service has stopped"),
          Map.entry("its proc agent is stopping", "its JVM is stopping"),
          Map.entry(" has closed the Vertx of its proc", " has closed its Vertx"),
          Map.entry("; all actors have stopped", ""),
          Map.entry("; the actor that blocks it is unknown", ""),
          Map.entry("the mesh was scaled down", "the service was scaled down"),
          Map.entry("the mesh is persistent", "the service is resumed"),
          Map.entry("every rank has ended", "no replica is left"),
          Map.entry(", and no rank has moved", ""),
          Map.entry(" more procs, and can use", " more replicas, and has room for"),
          Map.entry(" cannot start procs: ", " cannot start replicas: "),
          Map.entry("half rolled: ", "partly updated: "));

  /** As in "replica 0" and "replicas 0-2". */
  public static String named(Ranks ranks) {
    return (ranks.size() == 1 ? "replica " : "replicas ") + ranks;
  }

  /** Restates a cause, a reason to wait or an error. */
  public String of(String text) {
    String name = Pattern.quote(service);
    String mesh = name + "(?:-procs)?";
    String own = Matcher.quoteReplacement(service);
    String result = text.replaceAll("mesh " + name + " on proc " + PROC_ID + ", ", "");
    for (Map.Entry<String, String> phrase : PHRASES.entrySet()) {
      result = result.replace(phrase.getKey(), phrase.getValue());
    }
    result =
        PROC.matcher(result)
            .replaceAll("replica $1")
            .replaceAll("\\b" + name + "\\[(\\d+)](?: \\{[^}]*})?", "replica $1")
            .replaceAll("\\brank(s? " + RANKS + ") of " + mesh + "\\b", "replica$1")
            .replaceAll("mesh '" + mesh + "' did not come up", "service " + own + " did not start")
            .replaceAll("mesh '" + mesh + "' of its procs", "service " + own)
            .replaceAll("mesh '" + mesh + "'(?! already exists)", "service " + own)
            .replaceAll("(?<=of |')" + name + "-procs(?![\\w.-])", own)
            .replaceFirst("^1 ranks, \\w+=1$", "1 replica")
            .replaceFirst("^(\\d+) ranks(, \\w+=\\d+)?$", "$1 replicas");
    result = LEADING_RANKS.matcher(result).replaceAll("replica$1");
    result = REPEATED.matcher(result).replaceAll("$1");
    return FAILED_AGAIN
        .matcher(result)
        .replaceAll(found -> found.group(3).isEmpty() ? "$1" : "$1 failed:");
  }

  /** Restates a refusal. If it has named a proc, it ends with the command that shows its log. */
  public Throwable of(Throwable failure) {
    Optional<ErrorCode> code = ErrorCode.of(failure);
    String message = String.valueOf(failure.getMessage());
    String restated = of(message);
    if (code.isEmpty() || restated.equals(message)) {
      return failure;
    }
    Matcher proc = PROC.matcher(message);
    if (!message.contains(SEE_LOG) && proc.find()) {
      restated += SEE_LOG + proc.group().substring("proc ".length()) + "`";
    }
    return code.get()
        .because(
            restated,
            failure instanceof RequestRejectedException rejected ? rejected.failures() : List.of());
  }

  /** One line for an event, as in "shop: replica 1 failed: ...". */
  public String of(MeshEvent event) {
    String who = event.isMeshWide() ? "the service" : named(event.ranks());
    String cause =
        LogText.cut(of(event.cause().message()).lines().findFirst().orElse(""), LONGEST_CAUSE);
    boolean several = event.ranks().size() > 1;
    String is = several ? " are " : " is ";
    String what =
        switch (event.kind()) {
          case FAILED -> who + " failed: ";
          case STOPPED, ENDED -> who + " stopped: ";
          case RESTARTING -> who + is + "restarting: ";
          case RESTARTED -> who + " restarted: ";
          case MOVING -> who + is + "being replaced: ";
          case MOVED ->
              cause.startsWith("it stays")
                  ? who + is + "not replaced: "
                  : who + (several ? " were" : " was") + " replaced: ";
          case RESIZED -> "scaled to ";
          case GAVE_UP -> who + is + "not restarted: ";
          case OUT_OF_REACH -> who + is + "unreachable: ";
          case BACK_IN_REACH -> who + is + "reachable again: ";
          case STALLED -> who + is + "blocked: ";
          case ANSWERS_AGAIN -> who + is + "responding again: ";
          case THREW -> who + " threw ";
          default -> event.isMeshWide() ? "" : who + ": ";
        };
    String host = event.subject().kind() == Subject.Kind.HOST ? event.subject() + ": " : "";
    return service + ": " + of(what + host + cause.replaceFirst("^it stays as it was: ", ""));
  }
}
