package dev.vertxmesh.cli;

import dev.vertxmesh.security.KeyFile;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code mesh keys}. */
@Command(
    name = "keys",
    description = {
      "Creates the keys for mutual TLS, which a cluster on several machines needs.",
      "All nodes use the same file; anyone who can read it can join."
    },
    footer = "  ${COMMAND-FULL-NAME} keys.p12")
final class KeysCommand extends MeshCommand {

  @Parameters(
      arity = "0..1",
      paramLabel = "<file>",
      description = "The new file; by default ~/.config/mesh/keys.p12, where nodes look for it.")
  private Path file;

  @Override
  ExitCode run() {
    Path made = file == null ? KeyFile.usual() : file;
    try {
      KeyFile.make(made);
    } catch (FileAlreadyExistsException exists) {
      throw new CliException(
          ExitCode.CONFLICT, made + " exists: nodes that use it would lose their cluster.", exists);
    } catch (IOException failure) {
      throw new CliException(ExitCode.FAILED, "No keys were made: " + failure, failure);
    }
    console.line("Made " + made);
    console.remark(
        "Copy it to each machine, as ~/.config/mesh/keys.p12 or where mesh.cluster.keys says.");
    return ExitCode.OK;
  }
}
