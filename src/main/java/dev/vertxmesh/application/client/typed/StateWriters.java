package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.PropertyName;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerFactory;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.util.SimpleBeanPropertyDefinition;
import dev.vertxmesh.application.client.typed.FieldWriter.Owner;
import dev.vertxmesh.application.client.typed.Layouts.Layout;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** Makes Jackson write the whole state of a bean, for a typed proxy. */
final class StateWriters extends BeanSerializerModifier {

  private static final long serialVersionUID = 1L;

  private final transient Losses losses;
  private final transient Supplier<SerializerProvider> plainJson;

  StateWriters(Losses losses, Supplier<SerializerProvider> plainJson) {
    this.losses = losses;
    this.plainJson = plainJson;
  }

  @Override
  public List<BeanPropertyWriter> changeProperties(
      SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> properties) {
    Layout layout = losses.layouts().of(bean.getType());
    Owner owner = new Owner(layout.type(), losses, plainJson, recordOf(bean.getBeanClass()));
    List<BeanPropertyWriter> all = new ArrayList<>();
    List<AnnotatedMember> derived = new ArrayList<>();
    for (BeanPropertyWriter plain : properties) {
      Optional<Slot> slot =
          layout.slots().stream()
              .filter(one -> !one.isHidden() && one.name().equals(plain.getName()))
              .findFirst();
      if (plain.getClass() != BeanPropertyWriter.class) {
        all.add(plain);
      } else if (slot.isPresent()) {
        all.add(
            new FieldWriter.Shown(
                plain,
                plain.getFullName(),
                owner,
                slot.get(),
                writerOf(config, slot.get(), slot.get().field())));
      } else {
        // Only a collection can be filled through its getter.
        boolean mayCarryField =
            plain.getType().isContainerType()
                && layout.slots().stream()
                    .anyMatch(one -> one.field().getType().equals(plain.getType()));
        all.add(
            layout.derived().contains(plain.getName())
                ? new FieldWriter.Derived(plain, plain.getFullName(), owner, mayCarryField)
                : new FieldWriter(plain, plain.getFullName(), owner, null));
        derived.add(plain.getMember());
      }
    }
    int arguments = 0;
    for (Slot slot : layout.slots()) {
      if (slot.isHidden()) {
        BeanPropertyWriter plain = writerOf(config, slot, slot.field());
        BeanPropertyWriter accessor =
            slot.accessor() == null || slot.kind() != Slot.Kind.DATA
                ? null
                : writerOf(config, slot, slot.accessor());
        List<AnnotatedMember> twins =
            derived.stream()
                .filter(
                    getter ->
                        slot.holdsBeans()
                            && slot.parameter() == null
                            && getter.getType().equals(plain.getType()))
                .toList();
        // The receiver can fill a final collection only once its constructor has run.
        all.add(
            slot.parameter() == null ? all.size() : arguments++,
            new FieldWriter.Hidden(plain, plain.getFullName(), owner, slot, accessor, twins));
      }
    }
    if (owner.record() != null && !all.isEmpty()) {
      all.add(new RecordCheck(all.get(0), owner.record()));
    }
    return all;
  }

  private static RecordState recordOf(Class<?> type) {
    return type.isRecord()
            && ValueClasses.annotations(type)
                .noneMatch(Set.of(JsonCreator.class, JsonDeserialize.class)::contains)
        ? RecordState.of(type).orElse(null)
        : null;
  }

  /** Writes a slot by its field or its accessor, with the annotations of the field. */
  static BeanPropertyWriter writerOf(
      SerializationConfig config, Slot slot, AnnotatedMember member) {
    AnnotatedMember annotated =
        (AnnotatedMember) member.withAnnotations(slot.field().getAllAnnotations());
    JavaType type = ImplicitAnnotations.typeOf(config, member, member.getType());
    BeanPropertyWriter plain =
        new BeanPropertyWriter(
            SimpleBeanPropertyDefinition.construct(
                config, annotated, PropertyName.construct(slot.name())),
            annotated,
            null,
            type,
            null,
            ValueClasses.call(
                () -> BeanSerializerFactory.instance.createTypeSerializer(config, type)),
            null,
            false,
            null,
            null);
    if (type.isContainerType() || type.containedTypeCount() > 0) {
      plain.setNonTrivialBaseType(type);
    }
    if (slot.kind() != Slot.Kind.CLOSED) {
      plain.fixAccess(config);
    }
    return plain;
  }

  /** Writes nothing, but refuses a record that its constructor would change. */
  private static final class RecordCheck extends BeanPropertyWriter {

    private static final long serialVersionUID = 1L;

    private final transient RecordState record;

    RecordCheck(BeanPropertyWriter any, RecordState record) {
      super(any, PropertyName.USE_DEFAULT);
      this.record = record;
    }

    @Override
    protected BeanPropertyWriter _new(PropertyName name) {
      return this;
    }

    @Override
    public void serializeAsField(Object bean, JsonGenerator tokens, SerializerProvider provider) {
      record.arguments(bean);
    }

    @Override
    public void serializeAsElement(Object bean, JsonGenerator tokens, SerializerProvider provider) {
      record.arguments(bean);
    }
  }
}
