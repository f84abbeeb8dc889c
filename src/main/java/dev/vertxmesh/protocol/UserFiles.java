package dev.vertxmesh.protocol;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.io.IOContext;
import com.fasterxml.jackson.core.json.ByteSourceJsonBootstrapper;
import dev.vertxmesh.settings.UserText;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Path;

/**
 * Reads what users have saved in UTF-8, UTF-16 or UTF-32. Jackson detects the encoding, because an
 * application has no YAML library. An IllegalArgumentException says what is wrong with the file.
 */
public final class UserFiles {

  private UserFiles() {}

  public static String read(Path file, int maxBytes) {
    return decode(UserText.bytes(file, maxBytes));
  }

  public static String decode(byte[] bytes) {
    return UserText.decode(bytes, new Detector().charsetOf(bytes));
  }

  /** Only a factory can create the context that the detection needs. */
  private static final class Detector extends JsonFactory {

    private static final long serialVersionUID = 1L;

    Charset charsetOf(byte[] bytes) {
      try (IOContext context = _createContext(_createContentReference(bytes), false)) {
        return Charset.forName(
            new ByteSourceJsonBootstrapper(context, bytes, 0, bytes.length)
                .detectEncoding()
                .getJavaName());
      } catch (IOException unknown) {
        throw new IllegalArgumentException("it is not UTF-8 text; save it as UTF-8", unknown);
      }
    }
  }
}
