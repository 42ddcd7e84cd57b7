// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.deser.Deserializers;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.Serializers;

/** Lets Jackson 3 read and write Jackson 2 trees, which it would otherwise treat as beans. */
final class Jackson3ForeignTreeModule extends SimpleModule {

    private static final long serialVersionUID = 1L;

    Jackson3ForeignTreeModule() {
        super(Jackson3ForeignTreeModule.class.getName());
    }

    @Override
    public void setupModule(SetupContext context) {
        context.addSerializers(new Serializers.Base() {
            @Override
            public @Nullable ValueSerializer<?> findSerializer(
                    SerializationConfig config, JavaType type, BeanDescription.Supplier bean, JsonFormat.Value format) {
                return isForeign(type.getRawClass()) ? new Jackson3TreeSerializer() : null;
            }
        });
        context.addDeserializers(new Deserializers.Base() {
            @Override
            public @Nullable ValueDeserializer<?> findBeanDeserializer(
                    JavaType type, DeserializationConfig config, BeanDescription.Supplier bean) {
                return isForeign(type.getRawClass()) ? treeDeserializer(type.getRawClass()) : null;
            }

            @Override
            public boolean hasDeserializerFor(DeserializationConfig config, Class<?> type) {
                return isForeign(type);
            }
        });
    }

    private static boolean isForeign(Class<?> type) {
        return Codecs.isSubclass(type, ForeignTreeTextConverter.JACKSON2_NODE);
    }

    private static final class Jackson3TreeSerializer extends ValueSerializer<Object> {

        @Override
        public void serialize(Object node, JsonGenerator generator, SerializationContext context) {
            generator.writeRawValue(ForeignTreeTextConverter.write(node));
        }
    }

    private static ValueDeserializer<Object> treeDeserializer(Class<?> type) {
        return new ValueDeserializer<>() {
            @Override
            public Object deserialize(JsonParser parser, DeserializationContext context) {
                return ForeignTreeTextConverter.read(context.readTree(parser).toString(), type);
            }
        };
    }
}
