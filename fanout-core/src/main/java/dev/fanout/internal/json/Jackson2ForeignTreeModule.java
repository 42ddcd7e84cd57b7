// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.Deserializers;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.Serializers;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Lets Jackson 2 read and write Jackson 3 trees, which it would otherwise treat as beans. */
final class Jackson2ForeignTreeModule extends SimpleModule {

    private static final long serialVersionUID = 1L;

    Jackson2ForeignTreeModule() {
        super(Jackson2ForeignTreeModule.class.getName());
    }

    @Override
    public void setupModule(SetupContext context) {
        context.addSerializers(new Serializers.Base() {
            @Override
            public @Nullable JsonSerializer<?> findSerializer(
                    SerializationConfig config, JavaType type, BeanDescription bean) {
                return isForeign(type) ? new Jackson2TreeSerializer() : null;
            }
        });
        context.addDeserializers(new Deserializers.Base() {
            @Override
            public @Nullable JsonDeserializer<?> findBeanDeserializer(
                    JavaType type, DeserializationConfig config, BeanDescription bean) {
                return isForeign(type) ? treeDeserializer(type.getRawClass()) : null;
            }
        });
    }

    private static boolean isForeign(JavaType type) {
        return Codecs.isSubclass(type.getRawClass(), ForeignTreeTextConverter.JACKSON3_NODE);
    }

    private static final class Jackson2TreeSerializer extends JsonSerializer<Object> {

        @Override
        public void serialize(Object node, JsonGenerator generator, SerializerProvider provider) throws IOException {
            generator.writeRawValue(ForeignTreeTextConverter.write(node));
        }
    }

    private static JsonDeserializer<Object> treeDeserializer(Class<?> type) {
        return new JsonDeserializer<>() {
            @Override
            public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
                return ForeignTreeTextConverter.read(context.readTree(parser).toString(), type);
            }
        };
    }
}
