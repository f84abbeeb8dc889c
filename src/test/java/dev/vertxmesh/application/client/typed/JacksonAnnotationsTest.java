package dev.vertxmesh.application.client.typed;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonAnyGetter;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonGetter;
import com.fasterxml.jackson.annotation.JsonIdentityInfo;
import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonManagedReference;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.annotation.ObjectIdGenerators;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.PropertyNamingStrategies;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonNaming;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import io.vertx.core.Future;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Date;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The annotations of Jackson are final, also where a value loses something by them. */
class JacksonAnnotationsTest extends ValuesTestBase {

  interface Calls {
    Future<Invoice> invoice(Invoice value);

    Future<Order> order(Order value);

    Future<Parcel> parcel(Parcel value);

    Future<Open> open(Open value);

    Future<Tags> tags(Tags value);

    Future<Pet> pet(Pet value);

    Future<Employee> employee(Employee value);

    Future<List<Student>> students(List<Student> value);

    Future<Set<Student>> set(Set<Student> value);
  }

  JacksonAnnotationsTest() {
    super(Calls.class);
  }

  static final class Masking extends JsonSerializer<String> {
    @Override
    public void serialize(String text, JsonGenerator out, SerializerProvider all)
        throws IOException {
      out.writeString("**" + text.substring(2));
    }
  }

  @JsonInclude(JsonInclude.Include.NON_EMPTY)
  @JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
  record Invoice(
      @JsonFormat(pattern = "yyyy-MM-dd") Date dueDay,
      @JsonSerialize(using = Masking.class) String card,
      List<String> notes) {}

  @Test
  void intendedLossIsNoFailure() {
    Invoice invoice = new Invoice(Date.from(Instant.ofEpochSecond(5)), "4242", List.of());

    assertThat(show("invoice", invoice)).isEqualTo("{'due_day':'1970-01-01','card':'**42'}");
    assertThat(copy("invoice", invoice))
        .isEqualTo(new Invoice(Date.from(Instant.EPOCH), "**42", null));
  }

  static final class Order {
    @JsonManagedReference public List<Item> items = new ArrayList<>();
  }

  static final class Item {
    @JsonBackReference Order order;
    int count;
  }

  @Test
  void backReferenceIsRestored() {
    Order order = new Order();
    order.items.add(new Item());
    order.items.get(0).order = order;
    order.items.get(0).count = 2;

    assertArrives("order", order, "{'items':[{'count':2}]}");
  }

  static final class Size {
    public int width;
    int depth;
  }

  static final class Parcel {
    @JsonUnwrapped(prefix = "outer-")
    public Size outer = new Size();

    @JsonFormat(shape = JsonFormat.Shape.ARRAY)
    public Size inner = new Size();
  }

  @Test
  void shapeOfAPropertyShowsNoHiddenField() {
    Parcel parcel = new Parcel();
    parcel.outer.depth = 3;

    assertArrives("parcel", parcel, "{'outer-width':0,'outer-depth':3,'inner':[0]}");
    assertThat(show("parcel", parcel)).isEqualTo("{'outer-width':0,'inner':[0]}");
  }

  static final class Open {
    private final Map<String, Object> all = new LinkedHashMap<>();

    @JsonAnySetter
    void put(String name, Object value) {
      all.put(name, value);
    }

    @JsonAnyGetter
    Map<String, Object> all() {
      return all;
    }
  }

  @Test
  void anyPropertiesArriveOnce() {
    Open open = new Open();
    open.put("a", 1);

    assertArrives("open", open, "{'a':1}");
  }

  /** Jackson alone loses its order, repeats its elements, and cannot set its derived list. */
  static final class Tags {
    @JsonProperty final SortedSet<String> sorted = new TreeSet<>(Comparator.reverseOrder());
    private final List<String> all;

    @JsonCreator
    Tags(@JsonProperty("all") List<String> all) {
      this.all = all;
    }

    public List<String> getAll() {
      return all;
    }

    @JsonGetter
    List<String> getSame() {
      return all;
    }

    public List<String> getCopy() {
      return new ArrayList<>(all);
    }
  }

  @Test
  void collectionsWithoutSettersArriveOnceAndInOrder() {
    Tags tags = new Tags(List.of("a"));
    tags.sorted.addAll(List.of("a", "b"));

    Tags copy = (Tags) copy("tags", tags);

    assertThat(copy.getAll()).containsExactly("a");
    assertThat(copy.sorted).containsExactly("b", "a");
  }

  /** A model as a generator writes it from a schema. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  static final class Pet {
    @JsonProperty("pet_name")
    private String petName;

    private Boolean _default;
    private List<Pet> friends;
    private Map<String, Object> additionalProperties = new LinkedHashMap<>();
    int revision;

    @JsonProperty("pet_name")
    public Optional<String> getPetName() {
      return Optional.ofNullable(petName);
    }

    @JsonProperty("default")
    public Boolean getDefault() {
      return _default;
    }

    @JsonProperty("default")
    public void setDefault(Boolean value) {
      _default = value;
    }

    public List<Pet> getFriends() {
      friends = friends == null ? new ArrayList<>() : friends;
      return friends;
    }

    @JsonAnyGetter
    public Map<String, Object> getAdditionalProperties() {
      return additionalProperties;
    }

    @JsonAnySetter
    public void setAdditionalProperty(String name, Object value) {
      additionalProperties.put(name, value);
    }
  }

  @Test
  void generatedModelArrivesUnlessItHasStateBesideItsSchema() {
    Pet pet = new Pet();
    pet.petName = "rex";
    pet.setDefault(true);
    pet.getFriends().add(new Pet());
    pet.setAdditionalProperty("age", 3);
    assertThat(pet.getFriends().get(0).getFriends()).isEmpty();
    assertArrives("pet", pet);

    pet.setAdditionalProperty("age", 3L);
    assertThat(((Pet) copy("pet", pet)).getAdditionalProperties()).isEqualTo(Map.of("age", 3));
    pet.revision = 1;
    assertRefused("pet", pet, "the field revision");
  }

  @JsonIdentityInfo(generator = ObjectIdGenerators.PropertyGenerator.class, property = "id")
  static final class Employee {
    public int id;
    private Employee manager;

    public Employee getManager() {
      return manager;
    }

    public void setManager(Employee other) {
      manager = other;
    }
  }

  @Test
  void cycleOfObjectsWithIdsArrives() {
    Employee ada = new Employee();
    ada.id = 1;
    ada.setManager(new Employee());
    ada.getManager().setManager(ada);

    Employee copy = (Employee) copy("employee", ada);

    assertThat(copy.id).isOne();
    assertThat(copy.getManager().getManager()).isSameAs(copy);
  }

  @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
  static final class Course {
    public List<Student> students = new ArrayList<>();
  }

  @JsonIdentityInfo(generator = ObjectIdGenerators.IntSequenceGenerator.class)
  static final class Student {
    private static final AtomicInteger READS = new AtomicInteger();

    private List<Course> courses = new ArrayList<>();
    Course favourite;

    public List<Course> getCourses() {
      READS.incrementAndGet();
      return courses;
    }

    public void setCourses(List<Course> all) {
      courses = all;
    }
  }

  @Test
  void eachObjectOfAGraphIsVisitedOnce() {
    List<Course> courses = Stream.generate(Course::new).limit(6).toList();
    List<Student> students = Stream.generate(Student::new).limit(20).toList();
    courses.forEach(course -> course.students.addAll(students));
    students.forEach(student -> student.setCourses(courses));
    students.forEach(student -> student.favourite = courses.get(0));
    Student.READS.set(0);

    List<?> copy = (List<?>) copy("students", students);

    assertThat(Student.READS).hasValue(20);
    Student last = (Student) copy.get(19);
    assertThat(last.favourite).isSameAs(last.courses.get(0));
    assertThat(last.courses.get(5).students).isEqualTo(copy);
  }

  @Test
  void eachElementOfASetIsVisitedOnce() {
    Set<Student> students = new HashSet<>(Stream.generate(Student::new).limit(4_000).toList());
    Student.READS.set(0);

    assertThat((Set<?>) copy("set", students)).hasSize(4_000);
    assertThat(Student.READS).hasValue(4_000);
  }
}
