package shop;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The program arguments. {@code --tls-port 8443} may also be given as {@code TLS_PORT=8443}. */
record Options(List<String> arguments) {

  Optional<String> text(String name) {
    int index = arguments.indexOf("--" + name);
    return index >= 0
        ? Optional.of(arguments.get(index + 1))
        : Optional.ofNullable(System.getenv(name.toUpperCase(Locale.ROOT).replace('-', '_')));
  }

  Optional<Integer> number(String name) {
    return text(name).map(Integer::valueOf);
  }
}
