package dev.vertxmesh.service.serving;

import dev.vertxmesh.model.LogText;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** Normalizes, truncates and sanitizes paths, addresses, messages and stack frames. */
public final class Names {

  private static final int MAX_LENGTH = 100;

  /** A segment of at least this length is treated as an identifier if it has two or more digits. */
  private static final int TOKEN_LENGTH = 16;

  /** Any segment with this many digits is treated as an identifier. */
  private static final int ID_DIGITS = 4;

  /** The packages that are not the application's own. */
  private static final List<String> LIBRARIES =
      List.of(
          ("java. javax. jakarta. jdk. sun. com.sun. kotlin. kotlinx. scala. groovy. io.vertx."
                  + " io.netty. io.quarkus. io.smallrye. io.reactivex. io.micronaut. reactor."
                  + " org.springframework. org.jboss. org.hibernate. org.apache. org.eclipse.jetty."
                  + " org.postgresql. com.mysql. com.zaxxer. com.fasterxml. com.google."
                  + " io.undertow. org.xnio. io.grpc. org.glassfish."
                  + " com.hazelcast. org.slf4j. ch.qos. dev.vertxmesh.")
              .split(" ", -1));

  private static final Pattern BUNDLE = Pattern.compile("[^?]*\\.(m?js|css|map|wasm)(\\?.*)?");
  private static final Pattern MEDIA =
      Pattern.compile("[^?]*\\.(png|jpe?g|gif|svg|webp|avif|ico|woff2?|ttf)(\\?.*)?");

  /** An email address has dots of its own, so all but the first segment may belong to it. */
  private static final Pattern EMAIL = Pattern.compile("^([^.@/:]++[./:])?[^@]++@[^.]++\\..+");

  private Names() {}

  /** The path of a request target without its parameters, and with {@code :id} for identifiers. */
  static String path(String target) {
    int end = 0;
    while (end < target.length() && !endsPath(target.charAt(end))) {
      end++;
    }
    String path = target.substring(0, end);
    if (!path.startsWith("/")) {
      int authority = path.indexOf("://");
      int start = authority < 0 ? -1 : path.indexOf('/', authority + "://".length());
      path = start < 0 ? "/" : path.substring(start);
    }
    return withoutIds(path, '/');
  }

  /**
   * Whether the target is a static file, which a build may rename. An image that has its own route
   * counts as data instead.
   */
  static boolean isStaticFile(String target, boolean hasRoute) {
    return BUNDLE.matcher(target).matches() || (!hasRoute && MEDIA.matcher(target).matches());
  }

  private static boolean endsPath(char next) {
    return next == '?' || next == '#' || next == ';' || next == ' ';
  }

  /** An event-bus address with {@code :id} for its generated parts. */
  static String address(String address) {
    boolean mayHaveEmail = address.indexOf('@') > 0;
    return withoutIds(mayHaveEmail ? EMAIL.matcher(address).replaceFirst("$1:id") : address, '.');
  }

  /**
   * Replaces the segments that are identifiers or email addresses. Allocates nothing if there are
   * none.
   */
  private static String withoutIds(String text, char separator) {
    StringBuilder name = null;
    int copied = 0;
    int start = 0;
    int digits = 0;
    boolean mailbox = false;
    for (int at = 0; at <= text.length(); at++) {
      char next = at < text.length() ? text.charAt(at) : separator;
      if (next == separator || next == '/') {
        int length = at - start;
        if (digits >= ID_DIGITS
            || (mailbox && separator == '/')
            || (digits > 0 && digits == length)
            || (digits > 1 && length >= TOKEN_LENGTH)) {
          name = name == null ? new StringBuilder(text.length() + 2) : name;
          name.append(text, copied, start).append(":id");
          copied = at;
        }
        start = at + 1;
        digits = 0;
        mailbox = false;
      } else if (next >= '0' && next <= '9') {
        digits++;
      } else if (next == '@' || (next == '%' && text.startsWith("%40", at))) {
        mailbox |= at > start;
      }
    }
    return name == null ? text : name.append(text, copied, text.length()).toString();
  }

  /** Truncates and sanitizes a name for reporting. */
  public static String sanitize(String name) {
    return sanitize(name, MAX_LENGTH);
  }

  /** Truncates to {@code limit} characters, and replaces unprintable ones with question marks. */
  static String sanitize(String text, int limit) {
    StringBuilder clean = new StringBuilder();
    text.substring(0, Math.min(text.length(), limit))
        .codePoints()
        .forEach(point -> clean.appendCodePoint(isPrintable(point) ? point : '?'));
    return clean.toString();
  }

  private static boolean isPrintable(int point) {
    return !LogText.isControl(point) && Character.getType(point) != Character.SURROGATE;
  }

  /** The innermost frame of the application's own code. */
  static Optional<StackTraceElement> ownFrame(StackTraceElement[] stack) {
    for (StackTraceElement frame : stack) {
      if (!isLibrary(frame.getClassName())) {
        return Optional.of(frame);
      }
    }
    return Optional.empty();
  }

  private static boolean isLibrary(String type) {
    for (String prefix : LIBRARIES) {
      if (type.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Formats the application's top frame, or else the top frame, as in {@code
   * Cart.total(Cart.java:88)}.
   */
  static String frame(StackTraceElement[] stack) {
    if (stack.length == 0) {
      return "";
    }
    StackTraceElement frame = ownFrame(stack).orElse(stack[0]);
    String type = frame.getClassName();
    String file = frame.getFileName() == null ? "Unknown Source" : frame.getFileName();
    String line = frame.getLineNumber() > 0 ? ":" + frame.getLineNumber() : "";
    String method = type.substring(type.lastIndexOf('.') + 1) + '.' + frame.getMethodName();
    return sanitize(method + '(' + file + line + ')', 2 * MAX_LENGTH);
  }
}
