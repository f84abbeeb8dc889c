package dev.vertxmesh.service;

import dev.vertxmesh.model.LogText;
import dev.vertxmesh.model.MeshEvent;
import dev.vertxmesh.model.MeshEvent.Subject;
import dev.vertxmesh.model.Vocabulary;
import java.util.regex.Pattern;

/**
 * Formats the events of a service. Causes are left unchanged, because they may quote the
 * application.
 */
public record ServiceText(String service) {

  /** The id of a proc; the group is its rank. */
  public static final Pattern PROC_ID =
      Pattern.compile("[\\w.-]{1,100}?\\.(\\d+)\\.e[0-9a-z]+(?:\\.\\d+)?(?![\\w-])");

  /** The maximum length of the cause in the description of an event. */
  public static final int MAX_CAUSE_LENGTH = 400;

  /** One line for an event, as in "shop: replica 1 failed: ...". */
  public String of(MeshEvent event) {
    String who = event.isMeshWide() ? "the service" : Vocabulary.SERVICE.named(event.ranks());
    String cause =
        LogText.truncate(event.cause().message().lines().findFirst().orElse(""), MAX_CAUSE_LENGTH);
    boolean abandoned = event.cause().abandoned().orElse(false);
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
              abandoned
                  ? who + is + "not replaced; "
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
    return service + ": " + what + host + cause;
  }
}
