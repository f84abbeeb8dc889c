package dev.vertxmesh.settings;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.io.IOContext;
import com.fasterxml.jackson.core.json.ByteSourceJsonBootstrapper;
import java.io.IOException;
import java.nio.charset.Charset;

/**
 * Jackson's detection of UTF-8, UTF-16 and UTF-32, whose context only a factory can create. The
 * YAML library has one too, but applications lack that library.
 */
final class Encodings extends JsonFactory {

  private static final long serialVersionUID = 1L;

  Charset detect(byte[] bytes) throws IOException {
    try (IOContext context = _createContext(_createContentReference(bytes), false)) {
      var source = new ByteSourceJsonBootstrapper(context, bytes, 0, bytes.length);
      return Charset.forName(source.detectEncoding().getJavaName());
    }
  }
}
