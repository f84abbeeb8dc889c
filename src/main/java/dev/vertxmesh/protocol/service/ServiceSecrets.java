package dev.vertxmesh.protocol.service;

import dev.vertxmesh.model.Secrets;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Finds the {@link Secrets} in the definition of a service. */
public final class ServiceSecrets {

  /** The files of the replica in this JVM. */
  private static volatile Map<String, byte[]> ownFiles = Map.of();

  private ServiceSecrets() {}

  /** The secrets of a complete definition, as hosts and controllers have it. */
  public static Secrets of(String mesh, ServiceDefinition service) {
    return of(
        mesh,
        service,
        service.env(),
        OptionTable.JVM_OPTIONS.of(service).orElse(List.of()),
        service.files());
  }

  /**
   * The secrets of the replica in this JVM, whose definition has {@linkplain
   * ServiceDefinition#withoutEnv only the names} of variables and JVM options.
   */
  public static Secrets ofThisJvm(String mesh, ServiceDefinition service) {
    Map<String, String> env = new TreeMap<>(service.env());
    env.replaceAll((name, value) -> Objects.toString(System.getenv(name), value));
    List<String> options =
        OptionTable.JVM_OPTIONS
            .of(service)
            .map(
                names ->
                    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                        .filter(option -> names.stream().anyMatch(option::startsWith))
                        .toList())
            .orElse(List.of());
    return of(mesh, service, env, options, ownFiles);
  }

  /** Reads the replica's files for {@link #ofThisJvm}, which must not block. */
  public static void readOwnFiles(ServiceDefinition service) {
    Map<String, byte[]> files = service.files();
    files.replaceAll(
        (name, empty) -> {
          try (InputStream in = Files.newInputStream(Path.of(name))) {
            return in.readNBytes(ServiceFiles.MAX_BYTES);
          } catch (IOException deletedByAnotherReplica) {
            return empty;
          }
        });
    ownFiles = files;
  }

  private static Secrets of(
      String mesh,
      ServiceDefinition service,
      Map<String, String> env,
      List<String> jvmOptions,
      Map<String, byte[]> files) {
    Secrets.Builder secrets = new Secrets.Builder(mesh);
    new TreeMap<>(env).forEach(secrets::value);
    for (String option : jvmOptions) {
      String[] parts = option.split("=", 2);
      if (parts.length == 2) {
        secrets.value(parts[0].replaceFirst("^(-(javaagent|agentpath)):.*", "$1"), parts[1]);
      }
    }
    service.standalone().ifPresent(command -> addArguments(command.arguments(), secrets));
    OptionTable.BEFORE_UPDATE.of(service).ifPresent(arguments -> addArguments(arguments, secrets));
    addConfig("conf", service.config(), secrets);
    files.forEach((name, content) -> addFile(name, content, secrets));
    return secrets.build();
  }

  /**
   * Adds the credentials in a text file. A one-line file is also masked as a whole, because it may
   * be a password. Certificates are public, and are skipped.
   */
  private static void addFile(String name, byte[] content, Secrets.Builder secrets) {
    String text = new String(content, StandardCharsets.UTF_8).strip();
    if (text.indexOf(0) >= 0) {
      return;
    }
    if (!text.contains("\n")) {
      secrets.value(name, text);
    }
    String confidential =
        FileSettings.withQualifiedKeys(text.replaceAll("-----BEGIN CERTIFICATE-----[^-]*+", ""));
    confidential
        .replaceAll("<([\\w.-]++)>([^<\n]++)</", " $1='$2' ")
        .lines()
        .forEach(line -> secrets.credentialsIn(name, line));
    FileSettings.forEach(name, confidential, (key, value) -> secrets.setting(name, key, value));
  }

  private static void addArguments(List<String> arguments, Secrets.Builder secrets) {
    String name = "argument";
    for (String argument : arguments) {
      String[] parts = argument.split("=", 2);
      boolean isOption = parts[0].matches("--?[\\w.-]+");
      if (!isOption) {
        secrets.credentialsIn(name, argument);
      } else if (parts.length == 2) {
        secrets.credentialsIn(parts[0], parts[1]);
      }
      name = isOption && parts.length == 1 ? argument : "argument";
    }
  }

  private static void addConfig(String key, Object value, Secrets.Builder secrets) {
    if (value instanceof JsonObject object) {
      object.forEach(entry -> addConfig(entry.getKey(), entry.getValue(), secrets));
    } else if (value instanceof JsonArray array) {
      array.forEach(item -> addConfig(key, item, secrets));
    } else if (value != null) {
      secrets.credentialsIn(key, value.toString());
    }
  }
}
