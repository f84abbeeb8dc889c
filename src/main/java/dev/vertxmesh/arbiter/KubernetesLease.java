package dev.vertxmesh.arbiter;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.vertxmesh.arbiter.Arbiter.Versioned;
import dev.vertxmesh.arbiter.KubernetesApi.Response;
import io.vertx.core.Future;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The Lease whose annotation is an application's record. Only the session's thread uses it.
 *
 * <p>A write sends back the Lease that was read. Its {@code resourceVersion} makes the write
 * conditional, and its {@code uid} prevents it from creating a deleted Lease again. Both can recur
 * after a restore of etcd, so the record's version also has a random part. The server does not
 * enforce that part, so it is compared with a recent read.
 */
final class KubernetesLease {

  private static final String GROUP = "coordination.k8s.io";
  private static final List<String> VERBS = List.of("get", "create", "update");
  private static final String APPLICATION = "vertxmesh.dev/application";
  private static final String RECORD = "vertxmesh.dev/record";
  private static final String WRITE = "vertxmesh.dev/write";

  /** The name of an application, a tab, and a word. */
  private static final Pattern FURTHER_RECORD = Pattern.compile("(?s)(.*)\t([a-z]{1,20})");

  /** Less than any restore takes. */
  private static final Duration RECENT = Duration.ofSeconds(3);

  private final String application;
  private final String name;
  private boolean verbsChecked;
  private Optional<JsonObject> last = Optional.empty();
  private long lastRequestedAt;

  KubernetesLease(String application) {
    this.application = application;
    Matcher further = FURTHER_RECORD.matcher(application);
    name =
        further.matches() ? nameOf(further.group(1)) + "." + further.group(2) : nameOf(application);
  }

  /** A plain name has no dot, and a digest has one in its own place, so no two forms collide. */
  private static String nameOf(String application) {
    return application.matches("[a-z0-9-]{0,200}[a-z0-9]")
        ? "vertx-mesh-" + application
        : "vertx-mesh." + UUID.nameUUIDFromBytes(application.getBytes(UTF_8));
  }

  Future<Optional<Versioned>> read(KubernetesApi api) {
    return fetch(api).map(lease -> lease.flatMap(KubernetesLease::recordOf));
  }

  Future<Optional<String>> compareAndSet(
      KubernetesApi api, Optional<String> expectedVersion, String text) {
    boolean known =
        last.isPresent()
            && versionOf(last).equals(expectedVersion)
            && System.nanoTime() - lastRequestedAt < RECENT.toNanos();
    return (known ? Future.succeededFuture(last) : fetch(api))
        .compose(
            current ->
                versionOf(current).equals(expectedVersion)
                    ? write(api, current, text).map(KubernetesLease::versionOf)
                    : Future.succeededFuture(Optional.empty()));
  }

  private Future<Optional<JsonObject>> fetch(KubernetesApi api) {
    return checkVerbs(api).compose(allowed -> remember(api.get(leases(api) + "/" + name)));
  }

  private Future<Optional<JsonObject>> write(
      KubernetesApi api, Optional<JsonObject> current, String text) {
    JsonObject lease =
        current
            .map(JsonObject::copy)
            .orElseGet(() -> JsonObject.of("metadata", JsonObject.of("name", name)));
    JsonObject metadata = lease.getJsonObject("metadata");
    metadata.put(
        "annotations",
        annotations(metadata)
            .put(APPLICATION, application)
            .put(RECORD, text)
            .put(WRITE, UUID.randomUUID().toString()));
    Future<Response> sent =
        current.isPresent()
            ? api.send(HttpMethod.PUT, leases(api) + "/" + name, lease)
            : api.send(HttpMethod.POST, leases(api), lease);
    return remember(
        sent.map(
            response ->
                response.status() == 409 || (response.status() == 404 && current.isPresent())
                    ? Optional.empty()
                    : Optional.of(response.object())));
  }

  private Future<Optional<JsonObject>> remember(Future<Optional<JsonObject>> request) {
    long requestedAt = System.nanoTime();
    return request.andThen(
        outcome -> {
          last = outcome.succeeded() ? outcome.result() : Optional.empty();
          lastRequestedAt = requestedAt;
        });
  }

  /** A Lease without the annotation, as a manifest may create it, has no record yet. */
  private static Optional<Versioned> recordOf(JsonObject lease) {
    JsonObject metadata = lease.getJsonObject("metadata");
    JsonObject annotations = annotations(metadata);
    String version =
        String.join(
            "/",
            metadata.getString("uid"),
            metadata.getString("resourceVersion"),
            annotations.getString(WRITE, ""));
    return Optional.ofNullable(annotations.getString(RECORD))
        .map(text -> new Versioned(version, text));
  }

  private static Optional<String> versionOf(Optional<JsonObject> lease) {
    return lease.flatMap(KubernetesLease::recordOf).map(Versioned::version);
  }

  private static JsonObject annotations(JsonObject metadata) {
    return metadata.getJsonObject("annotations", new JsonObject());
  }

  private static String leases(KubernetesApi api) {
    return "/apis/" + GROUP + "/v1/namespaces/" + api.namespace() + "/leases";
  }

  /** Reports a missing verb at the first call, not on the day that it is needed. */
  private Future<Void> checkVerbs(KubernetesApi api) {
    if (verbsChecked) {
      return Future.succeededFuture();
    }
    List<String> missing = new ArrayList<>();
    Future<?> reviews = Future.succeededFuture();
    for (String verb : VERBS) {
      reviews =
          reviews.compose(next -> isDenied(api, verb)).map(denied -> denied && missing.add(verb));
    }
    return reviews.compose(
        done -> {
          verbsChecked = missing.isEmpty();
          return verbsChecked
              ? Future.succeededFuture()
              : Future.failedFuture(
                  new ArbiterConfigurationException(
                      ("the service account may not %s the Lease %s in the namespace %s. Add to"
                              + " its Role: {apiGroups: [%s], resources: [leases], verbs: %s}")
                          .formatted(
                              String.join(" or ", missing),
                              name,
                              api.namespace(),
                              GROUP,
                              missing)));
        });
  }

  /** If the server refuses the review itself, the request for the Lease shows what is wrong. */
  private Future<Boolean> isDenied(KubernetesApi api, String verb) {
    JsonObject request =
        new JsonObject()
            .put("namespace", api.namespace())
            .put("group", GROUP)
            .put("resource", "leases")
            .put("verb", verb)
            // A creation is authorized without the name.
            .put("name", verb.equals("create") ? "" : name);
    JsonObject review = JsonObject.of("spec", JsonObject.of("resourceAttributes", request));
    return api.send(
            HttpMethod.POST, "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review)
        .map(
            response ->
                response.succeeded()
                    && !response.object().getJsonObject("status").getBoolean("allowed"));
  }
}
