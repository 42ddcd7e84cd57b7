// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;

/** Makes Jackson 2 refuse to write an object, at any depth, whose fields it would silently leave out. */
final class Jackson2LostFieldsModule extends SimpleModule {

    private static final long serialVersionUID = 1L;

    Jackson2LostFieldsModule() {
        super(Jackson2LostFieldsModule.class.getName());
    }

    @Override
    public void setupModule(SetupContext context) {
        context.addBeanSerializerModifier(new Modifier());
    }

    private static final class Modifier extends BeanSerializerModifier {

        private static final long serialVersionUID = 1L;

        @Override
        public JsonSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
            if (!(serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer)
                    || bean.findAnyGetter() != null
                    || bean.getClassInfo().hasAnnotation(JsonIncludeProperties.class)) {
                return serializer;
            }
            Set<String> written = bean.findProperties().stream()
                    .filter(BeanPropertyDefinition::couldSerialize)
                    .map(BeanPropertyDefinition::getInternalName)
                    .collect(Collectors.toSet());
            String problem = PayloadClasses.lostOnWrite(bean.getBeanClass(), written, configured(bean.getClassInfo()));
            // Fails at the first value, because a property of this type may always be null.
            return problem == null ? serializer : new Refusal(problem);
        }
    }

    /** Asks Jackson for the annotations, so that mix-ins count. */
    private static Set<String> configured(AnnotatedClass type) {
        Set<AnnotatedMember> members = new HashSet<>();
        type.fields().forEach(members::add);
        type.memberMethods().forEach(members::add);
        Set<String> names = members.stream()
                .filter(member -> member.hasAnnotation(JsonIgnore.class)
                        || member.hasAnnotation(JsonProperty.class)
                        || member.hasAnnotation(JsonBackReference.class)
                        || member.hasAnnotation(JacksonInject.class))
                .map(AnnotatedMember::getName)
                .collect(Collectors.toCollection(HashSet::new));
        names.addAll(JsonIgnoreProperties.Value.from(type.getAnnotation(JsonIgnoreProperties.class))
                .getIgnored());
        return names;
    }

    private static final class Refusal extends JsonSerializer<Object> {

        private final String problem;

        Refusal(String problem) {
            this.problem = problem;
        }

        @Override
        public void serialize(Object value, JsonGenerator generator, SerializerProvider provider) throws IOException {
            provider.reportBadDefinition(value.getClass(), problem);
        }

        @Override
        public void serializeWithType(
                Object value, JsonGenerator generator, SerializerProvider provider, TypeSerializer types)
                throws IOException {
            serialize(value, generator, provider);
        }
    }
}
