package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.util.NameTransformer;
import dev.vertxmesh.model.LogText;
import dev.vertxmesh.platform.ApplicationTypes;
import java.io.IOException;
import java.lang.reflect.AccessibleObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Refuses an object that lacks a primitive and has an unknown field, because that is a renamed or a
 * misspelt one, whose value would become zero. Either alone is allowed, for rolling updates.
 */
final class RenamedFields extends BeanDeserializerModifier {

  private static final long serialVersionUID = 1L;

  private final transient Layouts layouts;
  private final Peer peer;

  /**
   * The names of a class.
   *
   * @param written those that a proxy always sends
   * @param unread those that it has, but does not read; with the getter if that gives a primitive
   */
  private record Names(Set<String> written, Map<String, AnnotatedMember> unread) {}

  /** The refusal, whose message names fields, and shows no value. */
  static final class Mismatch extends MismatchedInputException {
    private static final long serialVersionUID = 1L;

    private Mismatch(JsonParser parser, String problem) {
      super(parser, problem);
    }
  }

  RenamedFields(Layouts layouts, Peer peer) {
    this.layouts = layouts;
    this.peer = peer;
  }

  static String describe(String unknown, String missing) {
    return "it has the unknown field '%s', and lacks '%s': correct the name, or give a renamed field its former name with @JsonProperty"
        .formatted(LogText.truncate(unknown, 100), missing);
  }

  @Override
  public JsonDeserializer<?> modifyDeserializer(
      DeserializationConfig config, BeanDescription bean, JsonDeserializer<?> reader) {
    JsonIgnoreProperties.Value ignored =
        config.getDefaultPropertyIgnorals(bean.getBeanClass(), bean.getClassInfo());
    boolean takesAnyName =
        (ignored != null && ignored.getIgnoreUnknown())
            || bean.findAnySetterAccessor() != null
            || bean.findProperties().stream().anyMatch(RenamedFields::addsNames);
    if (takesAnyName || !(reader instanceof BeanDeserializerBase properties)) {
      return reader;
    }
    Checked checked = new Checked(properties);
    return checked.primitives.isEmpty() ? reader : checked;
  }

  private static boolean addsNames(BeanPropertyDefinition property) {
    AnnotatedMember member = property.getPrimaryMember();
    return member != null
        && (member.hasAnnotation(JsonUnwrapped.class)
            || (member.hasAnnotation(JsonTypeInfo.class)
                && member.getAnnotation(JsonTypeInfo.class).include()
                    == JsonTypeInfo.As.EXTERNAL_PROPERTY));
  }

  private Names namesOf(Class<?> type, DeserializationContext context) {
    BeanDescription bean = layouts.describe(context.constructType(type));
    Names names = new Names(new HashSet<>(), new HashMap<>());
    JsonInclude.Value usual = bean.findPropertyInclusion(JsonInclude.Value.empty());
    for (BeanPropertyDefinition property : bean.findProperties()) {
      AnnotatedMember getter = property.getAccessor();
      boolean showsPrimitive =
          getter != null
              && getter.getType().isPrimitive()
              && ApplicationTypes.tryOpen((AccessibleObject) getter.getMember());
      names.unread().put(property.getName(), showsPrimitive ? getter : null);
      if (getter != null
          && usual.withOverrides(property.findInclusion()).getValueInclusion()
              != JsonInclude.Include.NON_DEFAULT) {
        names.written().add(property.getName());
      }
    }
    for (Slot slot : layouts.of(bean.getType()).slots()) {
      if (slot.isHidden() && slot.kind() == Slot.Kind.DATA) {
        names.written().add(slot.name());
      }
    }
    names.unread().put(GeneratedProxies.INITIALIZER, null);
    return names;
  }

  private final class Checked extends DelegatingDeserializer {

    private static final long serialVersionUID = 1L;

    private final BeanDeserializerBase bean;
    private final transient List<String> primitives = new ArrayList<>();

    /** Null until an object has lacked a primitive. Only a value shows what a builder builds. */
    private transient volatile Names names;

    Checked(BeanDeserializerBase bean) {
      super(bean);
      this.bean = bean;
      bean.properties()
          .forEachRemaining(
              property -> {
                if (property.getType().isPrimitive()
                    && !property.getName().endsWith(Slot.OF_FIELD)) {
                  primitives.add(property.getName());
                }
              });
    }

    @Override
    protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> other) {
      return other instanceof BeanDeserializerBase properties ? new Checked(properties) : other;
    }

    @Override
    public JsonDeserializer<Object> unwrappingDeserializer(NameTransformer prefix) {
      return bean.unwrappingDeserializer(prefix);
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      if (!parser.isExpectedStartObjectToken() && !parser.hasToken(JsonToken.FIELD_NAME)) {
        return bean.deserialize(parser, context);
      }
      Watcher sent = new Watcher(parser, primitives);
      Object value = bean.deserialize(sent, context);
      if (sent.inOrder < primitives.size() && value != null) {
        check(sent, value, context);
      }
      return value;
    }

    private void check(Watcher sent, Object value, DeserializationContext context)
        throws IOException {
      if (names == null) {
        names = namesOf(value.getClass(), context);
      }
      List<String> missing = new ArrayList<>(primitives.subList(sent.inOrder, primitives.size()));
      missing.removeIf(name -> peer == Peer.PROXY && !names.written().contains(name));
      for (Sent field = sent.others; field != null; field = field.earlier()) {
        SettableBeanProperty property = bean.findProperty(field.name());
        missing.remove(property == null ? null : property.getName());
      }
      for (Sent field = sent.others; field != null && !missing.isEmpty(); field = field.earlier()) {
        if (bean.findProperty(field.name()) == null
            && !isKnown(field.name(), field.text(), value)) {
          throw new Mismatch(sent, describe(field.name(), missing.get(0)));
        }
      }
    }

    /** A getter may have kept the former name of a field. It then shows what was lost. */
    private boolean isKnown(String name, String text, Object value) {
      AnnotatedMember getter = names.unread().get(name);
      return getter == null
          ? names.unread().containsKey(name)
          : String.valueOf(getter.getValue(value)).equals(text);
    }
  }

  /** A field of an object. It has a text if it is a number or a boolean. */
  private record Sent(String name, String text, Sent earlier) {}

  /** Notes the fields of one object while Jackson reads it. */
  private static final class Watcher extends JsonParserDelegate {

    private final List<String> primitives;

    /** How many of the primitives have come in their usual order. */
    private int inOrder;

    private Sent others;
    private int depth;

    Watcher(JsonParser parser, List<String> primitives) {
      super(parser);
      this.primitives = primitives;
      if (parser instanceof Watcher outer) {
        // It sees no further token of this object, not even its end.
        outer.depth--;
        delegate = outer.delegate;
      }
    }

    @Override
    public JsonToken nextToken() throws IOException {
      String name =
          depth == 0 && delegate.hasToken(JsonToken.FIELD_NAME) ? delegate.currentName() : null;
      JsonToken token = delegate.nextToken();
      if (name != null && inOrder < primitives.size()) {
        if (name.equals(primitives.get(inOrder))) {
          inOrder++;
        } else {
          others =
              new Sent(name, token.isNumeric() || token.isBoolean() ? getText() : null, others);
        }
      }
      depth += token == JsonToken.START_OBJECT ? 1 : token == JsonToken.END_OBJECT ? -1 : 0;
      return token;
    }

    @Override
    public JsonToken nextValue() throws IOException {
      JsonToken token = nextToken();
      return token == JsonToken.FIELD_NAME ? nextToken() : token;
    }

    @Override
    public JsonParser skipChildren() throws IOException {
      depth -= hasToken(JsonToken.START_OBJECT) ? 1 : 0;
      return super.skipChildren();
    }
  }
}
