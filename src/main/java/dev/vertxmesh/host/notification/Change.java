package dev.vertxmesh.host.notification;

import java.util.Map;

/**
 * A change of state that people should know about.
 *
 * @param fields the machine-readable subject: {@code service}, {@code version} or {@code host}
 * @param text the readable message; all text that comes from users or applications is {@link
 *     ChatText#quote}d
 */
record Change(Event event, Map<String, Object> fields, String text) {

  enum Event {
    DEPLOYED,
    ROLLED_BACK,
    HALTED,
    BEFORE_UPDATE_FAILED,
    CRASH_LOOP,
    UNHEALTHY,
    RECOVERED,
    HOST_LOST,
    QUORUM_LOST,
    CANNOT_LAUNCH
  }
}
