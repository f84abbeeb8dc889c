package dev.vertxmesh.cli;

import dev.vertxmesh.runtime.security.KeyFile;
import dev.vertxmesh.settings.AdminSettings;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code mesh keys}. */
@Command(
    name = "keys",
    description = {
      "Creates the keys for mutual TLS, which a cluster on several machines needs.",
      "All nodes use the same file; anyone who can read it can join.",
      "With --api it creates the key, the certificate and the token for commands from other machines."
    },
    footer = {
      "  ${COMMAND-FULL-NAME} keys.p12",
      "  ${COMMAND-FULL-NAME} --api prod.example.com /etc/vertx-mesh"
    })
final class KeysCommand extends MeshCommand {

  private static final int TOKEN_BYTES = 32;

  @Parameters(
      arity = "0..1",
      paramLabel = "<file>",
      description =
          "The new file; by default ~/.config/mesh/keys.p12, where nodes look for it. With --api, a directory.")
  private Path file;

  @Option(
      names = "--api",
      paramLabel = "<host>",
      split = ",",
      description = "The names or addresses by which clients reach this host.")
  private List<String> names = new ArrayList<>();

  @Override
  ExitCode run() {
    try {
      return names.isEmpty() ? makeClusterKeys() : makeApiKeys();
    } catch (IOException failure) {
      throw new CliException(ExitCode.FAILED, "No keys were made: " + failure, failure);
    }
  }

  private ExitCode makeApiKeys() throws IOException {
    for (String name : names) {
      if (!name.matches("[A-Za-z0-9][A-Za-z0-9.-]*|[0-9A-Fa-f]*(:[0-9A-Fa-f]*){2,7}")) {
        throw CliException.usage(
            "--api takes a host name or an address, without https:// and a port, such as prod.example.com.");
      }
    }
    Path directory =
        (file == null ? KeyFile.defaultPath().getParent() : file).toAbsolutePath().normalize();
    Path keys = directory.resolve("api.p12");
    Path certificate = directory.resolve("api.pem");
    Path token = directory.resolve("api.token");
    for (Path output : List.of(keys, certificate, token)) {
      if (Files.exists(output)) {
        throw new CliException(
            ExitCode.CONFLICT, output + " exists: clients that use it would lose their access.");
      }
    }
    byte[] random = new byte[TOKEN_BYTES];
    new SecureRandom().nextBytes(random);
    Files.writeString(certificate, KeyFile.read(KeyFile.generate(keys, names)).pem());
    Files.createFile(
        token, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    Files.writeString(token, HexFormat.of().formatHex(random) + "\n");
    console.remark(
        "Made api.p12, api.pem and api.token in "
            + directory
            + ". Add these settings to the host, and restart it:");
    String name = names.get(0);
    console.line(
        AdminSettings.INTERFACE
            + " = "
            + (name.matches("localhost|127\\..*") ? "127.0.0.1" : "0.0.0.0"));
    console.line(AdminSettings.KEYS + " = " + keys);
    console.line(AdminSettings.TOKEN_FILE + " = " + token);
    console.line(AdminSettings.WRITES + " = true");
    console.remark(
        """
        Clients set %s to the content of api.token, a secret that allows running code on all hosts.
        They copy api.pem beside their mesh.yaml, and add to that:
        cluster:
          api: https://%s:%s
          certificate: api.pem\
        """
            .formatted(
                ClusterAddress.TOKEN_VARIABLE,
                name.contains(":") ? "[" + name + "]" : name,
                AdminSettings.PORT.defaultText()));
    return ExitCode.OK;
  }

  private ExitCode makeClusterKeys() throws IOException {
    Path output = file == null ? KeyFile.defaultPath() : file;
    try {
      KeyFile.generate(output);
    } catch (FileAlreadyExistsException exists) {
      throw new CliException(
          ExitCode.CONFLICT,
          output + " exists: nodes that use it could no longer join their cluster.",
          exists);
    }
    console.line("Made " + output);
    console.remark(
        "Copy it to each machine, as ~/.config/mesh/keys.p12 or at the path in mesh.cluster.keys.");
    return ExitCode.OK;
  }
}
