package dev.vertxmesh.protocol.typed;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBuilder;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.impl.FieldProperty;
import com.fasterxml.jackson.databind.introspect.AnnotatedField;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.NullSerializer;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.StreamSupport;

/**
 * Lets the private fields travel that Jackson does not see. Such a field is always read, but only
 * written if the attribute {@link #WANTED} has it, so a cache or a lock stays out of the JSON. For
 * the same reason, its type is not examined before a value of it travels.
 */
final class HiddenFields {

  /** The key of a writer's attribute, whose value is a set of {@code Field}. */
  static final Object WANTED = new Object();

  private final Layouts layouts;

  HiddenFields(Layouts layouts) {
    this.layouts = layouts;
  }

  SimpleModule module() {
    return new SimpleModule(HiddenFields.class.getName())
        .setSerializerModifier(
            new BeanSerializerModifier() {
              @Override
              public List<BeanPropertyWriter> changeProperties(
                  SerializationConfig config,
                  BeanDescription bean,
                  List<BeanPropertyWriter> known) {
                List<BeanPropertyWriter> all = new ArrayList<>(known);
                for (BeanPropertyDefinition field : find(config, bean)) {
                  if (known.stream().noneMatch(one -> one.getName().equals(field.getName()))) {
                    all.add(new Writer(field, bean));
                  }
                }
                return all;
              }
            })
        .setDeserializerModifier(
            new BeanDeserializerModifier() {
              @Override
              public BeanDeserializerBuilder updateBuilder(
                  DeserializationConfig config,
                  BeanDescription bean,
                  BeanDeserializerBuilder known) {
                for (BeanPropertyDefinition field : find(config, bean)) {
                  if (!known.hasProperty(field.getFullName())) {
                    JavaType type = field.getPrimaryType();
                    known.addProperty(
                        new FieldProperty(
                                field, type, null, bean.getClassAnnotations(), field.getField())
                            .withValueDeserializer(new Reader(type)));
                  }
                }
                return known;
              }
            });
  }

  private List<BeanPropertyDefinition> find(MapperConfig<?> config, BeanDescription bean) {
    if (ValueClasses.isOfJdk(bean.getBeanClass()) || hasFixedShape(bean)) {
      return List.of();
    }
    List<Layouts.Slot> slots = layouts.of(bean.getBeanClass()).slots();
    return StreamSupport.stream(bean.getClassInfo().fields().spliterator(), false)
        .filter(field -> slots.stream().anyMatch(slot -> canTravel(slot, field)))
        .<BeanPropertyDefinition>map(field -> SimpleBeanPropertyDefinition.construct(config, field))
        .toList();
  }

  private static boolean hasFixedShape(BeanDescription bean) {
    return bean.isRecordType()
        || bean.getClassAnnotations().has(JsonAutoDetect.class)
        || bean.getClassAnnotations().has(JsonFormat.class)
        || bean.findAnySetterAccessor() != null;
  }

  private static boolean canTravel(Layouts.Slot slot, AnnotatedField field) {
    Class<?> owner = field.getDeclaringClass();
    return slot.field().equals(field.getAnnotated())
        && slot.isHidden()
        && !slot.isTransient()
        && owner.getModule().isOpen(owner.getPackageName(), ObjectMapper.class.getModule());
  }

  private static final class Writer extends BeanPropertyWriter {

    private static final long serialVersionUID = 1L;

    /** Its serializer is never called, but keeps Jackson from looking for one. */
    Writer(BeanPropertyDefinition field, BeanDescription bean) {
      super(
          field,
          field.getField(),
          bean.getClassAnnotations(),
          field.getPrimaryType(),
          NullSerializer.instance,
          null,
          null,
          false,
          null,
          null);
    }

    private Writer(Writer original, PropertyName name) {
      super(original, name);
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return new Writer(this, name);
    }

    @Override
    public void serializeAsField(Object bean, JsonGenerator tokens, SerializerProvider provider)
        throws Exception {
      if (provider.getAttribute(WANTED) instanceof Set<?> wanted
          && wanted.contains(getMember().getMember())) {
        tokens.writeFieldName(getName());
        ((ObjectMapper) tokens.getCodec())
            .writerFor(getType())
            .withAttribute(WANTED, wanted)
            .writeValue(tokens, get(bean));
      }
    }
  }

  private static final class Reader extends JsonDeserializer<Object> {

    private final JavaType type;

    Reader(JavaType type) {
      this.type = type;
    }

    @Override
    public Object deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return context.readValue(parser, type);
    }

    @Override
    public Object getNullValue(DeserializationContext context) {
      return type.hasRawClass(Optional.class) ? Optional.empty() : null;
    }
  }
}
