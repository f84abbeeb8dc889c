package dev.vertxmesh.model;

import java.util.Optional;

/**
 * The state of the verticle of one key.
 *
 * @param key the key, as the application has named it
 * @param rank the rank that the key has at present; another key may get it after a removal
 * @param status the status of its latest instance
 * @param jvm the name of the JVM in which it runs, or last ran; "" if it has never started
 * @param cause why it does not run: its latest failure or stop, or what it waits for
 */
public record KeyState(String key, int rank, Status status, String jvm, Optional<Cause> cause) {}
