package dev.vertxmesh.application.client.typed;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.DateDeserializers.TimestampDeserializer;
import com.fasterxml.jackson.databind.ser.std.DateSerializer;
import java.io.IOException;
import java.sql.Timestamp;
import java.time.Instant;
import java.util.Date;

/** Jackson writes only milliseconds, so a more precise {@code Timestamp} travels as an instant. */
final class Timestamps {

  private Timestamps() {}

  static final class Writer extends DateSerializer {

    private static final long serialVersionUID = 1L;

    @Override
    public void serialize(Date value, JsonGenerator tokens, SerializerProvider provider)
        throws IOException {
      if (((Timestamp) value).getNanos() % 1_000_000 == 0) {
        super.serialize(value, tokens, provider);
      } else {
        tokens.writeString(value.toInstant().toString());
      }
    }
  }

  static final class Reader extends TimestampDeserializer {

    private static final long serialVersionUID = 1L;

    @Override
    public Timestamp deserialize(JsonParser parser, DeserializationContext context)
        throws IOException {
      return parser.hasToken(JsonToken.VALUE_STRING)
          ? Timestamp.from(Instant.parse(parser.getText()))
          : super.deserialize(parser, context);
    }
  }
}
