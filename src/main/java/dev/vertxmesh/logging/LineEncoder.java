package dev.vertxmesh.logging;

import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.encoder.JsonEncoder;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.encoder.EncoderBase;
import dev.vertxmesh.model.LogText;
import java.nio.charset.StandardCharsets;

/** Encodes a log event as one text line followed by any stack trace, or as one JSON object. */
public class LineEncoder extends EncoderBase<ILoggingEvent> {

  private static final String HEAD =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{24} - %nopex";
  private static volatile boolean json;

  private final PatternLayout head = new PatternLayout();
  private final PatternLayout stack = new PatternLayout();
  private final JsonEncoder jsonEncoder = new JsonEncoder();
  private String stackDepth = "full";

  public LineEncoder() {}

  static void writeJson(boolean enabled) {
    json = enabled;
  }

  /** How much of a stack is written as text: {@code full}, {@code short}, or a number of lines. */
  public void setStackDepth(String depth) {
    stackDepth = depth;
  }

  @Override
  public void start() {
    startLayout(head, HEAD);
    startLayout(stack, "%ex{" + stackDepth + "}");
    jsonEncoder.setContext(getContext());
    jsonEncoder.setWithFormattedMessage(true);
    jsonEncoder.setWithMessage(false);
    jsonEncoder.setWithArguments(false);
    jsonEncoder.setWithContext(false);
    jsonEncoder.setWithSequenceNumber(false);
    jsonEncoder.setWithNanoseconds(false);
    jsonEncoder.start();
    super.start();
  }

  private void startLayout(PatternLayout layout, String pattern) {
    layout.setContext(getContext());
    layout.setPattern(pattern);
    layout.start();
  }

  @Override
  public byte[] encode(ILoggingEvent event) {
    return json ? jsonEncoder.encode(event) : text(event).getBytes(StandardCharsets.UTF_8);
  }

  private String text(ILoggingEvent event) {
    String message = LogText.escape(String.valueOf(event.getFormattedMessage()));
    return head.doLayout(event) + message + "\n" + stack.doLayout(event);
  }

  @Override
  public byte[] headerBytes() {
    return new byte[0];
  }

  @Override
  public byte[] footerBytes() {
    return new byte[0];
  }
}
