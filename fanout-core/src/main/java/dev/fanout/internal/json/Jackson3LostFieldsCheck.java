// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonIncludeProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import tools.jackson.core.JsonGenerator;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.ValueSerializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonSerialize;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.jsontype.TypeSerializer;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.bean.BeanSerializerBase;
import tools.jackson.databind.ser.impl.UnknownSerializer;
import tools.jackson.databind.ser.std.ToEmptyObjectSerializer;

/** Makes Jackson 3 refuse to write an object, at any depth, whose fields it would silently leave out. */
final class Jackson3LostFieldsCheck extends ValueSerializerModifier {

    private static final long serialVersionUID = 1L;

    private final transient RoundTripCheck roundTrips;

    Jackson3LostFieldsCheck(RoundTripCheck roundTrips) {
        this.roundTrips = roundTrips;
    }

    @Override
    public ValueSerializer<?> modifySerializer(
            SerializationConfig config, BeanDescription.Supplier supplier, ValueSerializer<?> serializer) {
        BeanDescription bean = supplier.get();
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
