// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.jsontype.TypeSerializer;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.impl.UnknownSerializer;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import com.fasterxml.jackson.databind.ser.std.ToEmptyObjectSerializer;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Makes Jackson 2 refuse to write an object, at any depth, whose fields it would silently leave out. */
final class Jackson2LostFieldsCheck extends BeanSerializerModifier {

    private static final long serialVersionUID = 1L;

    private final transient RoundTripCheck roundTrips;

    Jackson2LostFieldsCheck(RoundTripCheck roundTrips) {
        this.roundTrips = roundTrips;
    }

    @Override
    public JsonSerializer<?> modifySerializer(
            SerializationConfig config, BeanDescription bean, JsonSerializer<?> serializer) {
        if (!(serializer instanceof BeanSerializerBase || serializer instanceof UnknownSerializer)) {
            return serializer;
        }
        if (bean.findAnyGetter() != null || bean.getClassInfo().hasAnnotation(JsonIncludeProperties.class)) {
            return serializer;
        }
        List<BeanShape.Property> properties = bean.findProperties().stream()
                .filter(BeanPropertyDefinition::couldSerialize)
                .map(property -> describe(property))
                .toList();
        Class<?> type = bean.getBeanClass();
        Set<String> configured = configured(bean.getClassInfo());
        String problem = PayloadClasses.lostOnWrite(type, properties, configured);
        if (problem != null) {
            // Fails at the first value, because a property of this type may always be null.
            return new Refusal(problem);
        }
        roundTrips.register(BeanShape.of(type, properties, configured));
        return serializer instanceof UnknownSerializer && PayloadClasses.ignoresAllFields(type, configured)
                ? new EmptyObject(type)
                : serializer;
    }

    private static BeanShape.Property describe(BeanPropertyDefinition property) {
        AnnotatedMember accessor = property.getAccessor();
        boolean customized = accessor.hasAnnotation(JsonSerialize.class)
                || accessor.hasAnnotation(JsonDeserialize.class)
                || PayloadClasses.CUSTOMIZING.stream().anyMatch(accessor::hasAnnotation);
        return new BeanShape.Property(property.getInternalName(), property.couldDeserialize(), customized);
    }

    /** Writes {@code {}} even if the mapper fails on empty beans. */
    private static final class EmptyObject extends ToEmptyObjectSerializer {

        private static final long serialVersionUID = 1L;

        EmptyObject(Class<?> type) {
            super(type);
        }
    }

    /** Asks Jackson for the annotations, so that mix-ins count. */
    private static Set<String> configured(AnnotatedClass type) {
        Set<AnnotatedMember> members = new HashSet<>();
        type.fields().forEach(members::add);
        type.memberMethods().forEach(members::add);
        Set<String> names = members.stream()
                .filter(member -> PayloadClasses.EXCLUDING.stream().anyMatch(member::hasAnnotation)
                        || PayloadClasses.configures(member.getAnnotation(JsonProperty.class), member.getMember()))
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
