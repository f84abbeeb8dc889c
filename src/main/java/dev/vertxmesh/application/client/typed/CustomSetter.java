package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import java.io.IOException;
import java.util.function.BiConsumer;

/** A property that Jackson reads as usual, and that a function of ours puts into its bean. */
final class CustomSetter extends SettableBeanProperty.Delegating {

  private static final long serialVersionUID = 1L;

  private final transient BiConsumer<Object, Object> setter;

  CustomSetter(SettableBeanProperty reader, BiConsumer<Object, Object> setter) {
    super(reader);
    this.setter = setter;
  }

  @Override
  protected SettableBeanProperty withDelegate(SettableBeanProperty reader) {
    return new CustomSetter(reader, setter);
  }

  @Override
  public void deserializeAndSet(JsonParser parser, DeserializationContext context, Object bean)
      throws IOException {
    set(bean, deserialize(parser, context));
  }

  @Override
  public void set(Object bean, Object value) {
    setter.accept(bean, value);
  }
}
