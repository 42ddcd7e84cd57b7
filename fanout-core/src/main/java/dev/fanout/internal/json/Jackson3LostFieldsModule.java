// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.HashSet;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;

/** Makes Jackson 3 refuse to write an object, at any depth, whose fields it would silently leave out. */
final class Jackson3LostFieldsModule extends SimpleModule {

    private static final long serialVersionUID = 1L;

    Jackson3LostFieldsModule() {
        super(Jackson3LostFieldsModule.class.getName());
    }

    @Override
    public void setupModule(SetupContext context) {
        context.addSerializerModifier(new Modifier());
    }

    private static final class Modifier extends ValueSerializerModifier {

        private static final long serialVersionUID = 1L;

        @Override
        public ValueSerializer<?> modifySerializer(
                SerializationConfig config, BeanDescription.Supplier supplier, ValueSerializer<?> serializer) {
            BeanDescription bean = supplier.get();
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

    private static final class Refusal extends ValueSerializer<Object> {

        private final String problem;

        Refusal(String problem) {
            this.problem = problem;
        }

        @Override
        public void serialize(Object value, JsonGenerator generator, SerializationContext provider) {
            provider.reportBadDefinition(value.getClass(), problem);
        }

        @Override
        public void serializeWithType(
                Object value, JsonGenerator generator, SerializationContext provider, TypeSerializer types) {
            serialize(value, generator, provider);
        }
    }
}
