package dev.vertxmesh.model;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Internal: gives each key a rank. It holds ids of a fixed length instead of the keys, so that it
 * is cheap to store with every plan. A removed key keeps its entry until another one takes it.
 *
 * @param ids the id of each rank's key, joined
 * @param occupied the ranks whose keys are in the application's set
 * @param read whether that set has been read at all
 */
public record KeyTable(String ids, Ranks occupied, boolean read) {

  public static final KeyTable UNREAD = new KeyTable("", Ranks.none(), false);

  private static final int ID_BYTES = 12;
  private static final int ID_LENGTH = ID_BYTES * 4 / 3;
  private static final int QUOTED_LENGTH = 300;

  /** The message that refuses an unknown key. */
  public static String unknown(String mesh, String key) {
    return "'%s' has no key '%s'. If it was just added, wait for refresh()"
        .formatted(mesh, LogText.escape(LogText.truncate(key, QUOTED_LENGTH)));
  }

  /** The first 96 bits of the SHA-256 of the key's characters, in Base64. */
  public static String idOf(String key) {
    ByteBuffer characters = ByteBuffer.allocate(Character.BYTES * key.length());
    characters.asCharBuffer().put(key);
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(characters.array());
      return Base64.getUrlEncoder().encodeToString(Arrays.copyOf(hash, ID_BYTES));
    } catch (NoSuchAlgorithmException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  /** The number of ranks, including the vacant ones. */
  public int size() {
    return ids.length() / ID_LENGTH;
  }

  public String idAt(int rank) {
    return ids.substring(rank * ID_LENGTH, (rank + 1) * ID_LENGTH);
  }

  /** The rank of each key of the set, by its id. */
  public Map<String, Integer> index() {
    Map<String, Integer> ranks = new HashMap<>();
    occupied.stream().forEach(rank -> ranks.put(idAt(rank), rank));
    return ranks;
  }

  /**
   * Returns the table for the keys with the {@code wanted} ids. A key that has an entry keeps it,
   * so its new instance waits for the old one, as that of any rank does.
   *
   * @param busy the ranks that may still have an instance, and so get no other key
   */
  public KeyTable with(Collection<String> wanted, Ranks busy) {
    Set<String> added = new LinkedHashSet<>(wanted);
    Ranks.Builder taken = Ranks.builder();
    Queue<Integer> free = new ArrayDeque<>();
    for (int rank = 0; rank < size(); rank++) {
      if (added.remove(idAt(rank))) {
        taken.add(rank);
      } else if (!occupied.contains(rank) && !busy.contains(rank)) {
        free.add(rank);
      }
    }
    StringBuilder next = new StringBuilder(ids);
    for (String id : added) {
      int rank = free.isEmpty() ? next.length() / ID_LENGTH : free.remove();
      next.replace(rank * ID_LENGTH, (rank + 1) * ID_LENGTH, id);
      taken.add(rank);
    }
    return new KeyTable(next.toString(), taken.build(), true);
  }
}
