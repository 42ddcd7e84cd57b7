// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import dev.fanout.internal.json.PropertyNames.Property;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.deser.AbstractDeserializer;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.bean.BeanDeserializer;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import tools.jackson.databind.deser.std.ContainerDeserializerBase;
import tools.jackson.databind.deser.std.StdValueInstantiator;
import tools.jackson.databind.ser.AnyGetterWriter;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.PropertyWriter;
import tools.jackson.databind.ser.bean.BeanSerializerBase;

/** Inspects the deserializers of Jackson 3 for a type and its properties. Creates no instance of the type. */
final class Jackson3DecodeCheck {

    private final ObjectMapper mapper;
    private final DeserializationContext context;
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    /** Explains each class that can read another program's JSON at best, but not its own. */
    final Map<Class<?>, String> mismatches = new LinkedHashMap<>();

    Jackson3DecodeCheck(ObjectMapper mapper) {
        this.mapper = mapper;
        this.context = mapper._deserializationContext();
    }

    /** Explains why the type, or the type of one of its properties, cannot be decoded. */
    Optional<String> problem(Type type) {
        try {
            // A problem handler may create what Jackson cannot.
            return context.getConfig().getProblemHandlers() != null
                    ? Optional.empty()
                    : Optional.ofNullable(inspect(root(type)));
        } catch (DatabindException invalid) {
            return Optional.of(JacksonExceptionRedactor.describe(invalid));
        }
    }

    /** Explains why decoding to the type would succeed and set no field. */
    Optional<String> lostFields(Type type) {
        try {
            return Optional.ofNullable(root(type) instanceof BeanDeserializerBase bean ? lostFields(bean) : null);
        } catch (DatabindException invalid) {
            return Optional.empty(); // decoding reports it
        }
    }

    Set<String> writtenNames(Class<?> type) {
        Set<String> names = new TreeSet<>();
        try {
            mapper._serializationContext()
                    .findValueSerializer(type)
                    .properties()
                    .forEachRemaining(one -> names.add(one.getName()));
        } catch (DatabindException _) {
            // encoding reports it
        }
        return names;
    }

    Map<String, Property> propertyNames(Type type) {
        Map<String, Property> names = new TreeMap<>();
        try {
            var found = context.findContextualValueDeserializer(mapper.constructType(type), null);
            if ((found.getDelegatee() == null ? found : found.getDelegatee()) instanceof BeanDeserializerBase bean) {
                bean.properties().forEachRemaining(one -> {
                    var aliases = one.findAliases(context.getConfig()).stream().map(alias -> alias.getSimpleName());
                    JavaType content = one.getType();
                    int maps = 0;
                    for (; content.getContentType() != null; content = content.getContentType()) {
                        maps += content.isMapLikeType() ? 1 : 0;
                    }
                    names.put(one.getName(), new Property(aliases.toList(), content, content.getRawClass(), maps));
                });
            }
        } catch (DatabindException _) {
            // decoding reports it
        }
        return names;
    }

    boolean losesProperties(Class<?> subclass, Class<?> base) {
        try {
            var writers = mapper._serializationContext();
            var reads = context.findTypeDeserializer(mapper.constructType(base));
            var writes = writers.findTypeSerializer(mapper.constructType(subclass));
            Class<?> decoded = reads == null ? base : subclass; // deduction and custom resolvers need an instance
            if (reads != null && writes != null && PayloadClasses.isBuiltIn(writes.getTypeIdResolver())) {
                String id = writes.getTypeIdResolver().idFromValueAndType(writers, null, subclass);
                var selected = reads.getTypeIdResolver().typeFromId(context, id);
                decoded = selected == null ? reads.getDefaultImpl() : selected.getRawClass();
            }
            if (decoded == null) {
                return true; // an unknown type id fails each delivery
            }
            Set<String> lost = writtenNames(subclass);
            lost.removeAll(writtenNames(decoded));
            var root = context.findContextualValueDeserializer(mapper.constructType(decoded), null);
            var reader = root instanceof Jackson3Restorer.Restoring ? root.getDelegatee() : root;
            return !lost.isEmpty()
                    && reader instanceof BeanDeserializerBase bean
                    && !bean.hasAnySetter()
                    && !bean.getValueInstantiator().canCreateUsingDelegate();
        } catch (DatabindException _) {
            return false; // encoding or decoding reports it
        }
    }

    private static @Nullable String lostFields(BeanDeserializerBase bean) {
        ValueInstantiator creators = bean.getValueInstantiator();
        return bean.properties().hasNext()
                        || !creators.canCreateUsingDefault()
                        || creators.canCreateUsingDelegate()
                        || creators.canCreateFromObjectWith()
                ? null
                : PayloadClasses.lostOnRead(bean.handledType());
    }

    private ValueDeserializer<?> root(Type type) {
        return context.findRootValueDeserializer(mapper.constructType(type));
    }

    private @Nullable String inspect(@Nullable ValueDeserializer<?> deserializer) {
        if (deserializer == null || !visited.add(deserializer)) {
            return null;
        }
        if (deserializer instanceof UnsupportedTypeDeserializer) {
            return PayloadClasses.noModule(deserializer.handledType());
        }
        if (deserializer instanceof AbstractDeserializer abstractType
                && abstractType.getObjectIdReader(context) == null) {
            return PayloadClasses.noCreator(deserializer.handledType());
        }
        if (deserializer instanceof ContainerDeserializerBase<?> container) {
            ValueDeserializer<?> element = container.getContentDeserializer();
            // Only the root deserializer of a class shows whether the class is polymorphic.
            return element instanceof BeanDeserializerBase
                            || element instanceof Jackson3Restorer.Restoring
                            || element instanceof AbstractDeserializer
                    ? inspect(root(container.getContentType()))
                    : inspect(element);
        }
        boolean restored = deserializer instanceof Jackson3Restorer.Restoring;
        return (restored ? deserializer.getDelegatee() : deserializer) instanceof BeanDeserializerBase bean
                ? inspectBean(bean, restored)
                : null;
    }

    private @Nullable String inspectBean(BeanDeserializerBase bean, boolean restored) {
        if (!canCreate(bean)) {
            return PayloadClasses.noCreator(bean.handledType());
        }
        unwrittenParameter(bean).ifPresent(mismatch -> mismatches.put(bean.handledType(), mismatch));
        String problem = restored ? null : lostFields(bean);
        for (Iterator<SettableBeanProperty> all = bean.properties(); problem == null && all.hasNext(); ) {
            SettableBeanProperty property = all.next();
            if (!property.hasValueTypeDeserializer()
                    && property.getAnnotation(JsonTypeInfo.class) == null
                    && !PayloadClasses.isInner(property.getType().getRawClass())) {
                problem = inspect(property.getValueDeserializer());
            }
        }
        return problem;
    }

    /** Finds a creator parameter that Jackson needs and never writes, such as Lombok's {@code boolean isPaid}. */
    private Optional<String> unwrittenParameter(BeanDeserializerBase bean) {
        ValueInstantiator creators = bean.getValueInstantiator();
        Set<String> written = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        try {
            if (!(bean instanceof BeanDeserializer)
                    || bean.getValueType().isAbstract()
                    || creators.canCreateUsingDelegate()
                    || !(mapper._serializationContext().findValueSerializer(bean.handledType())
                            instanceof BeanSerializerBase serializer)) {
                return Optional.empty();
            }
            for (Iterator<PropertyWriter> all = serializer.properties(); all.hasNext(); ) {
                if (!(all.next() instanceof BeanPropertyWriter one)
                        || one instanceof AnyGetterWriter
                        || one.isUnwrapping()) {
                    return Optional.empty(); // it may write any name
                }
                written.add(one.getName());
            }
        } catch (DatabindException unwritable) {
            return Optional.empty();
        }
        return Stream.ofNullable(creators.getFromObjectArguments(context.getConfig()))
                .flatMap(Stream::of)
                .filter(one -> one.getType().isPrimitive() && one.getInjectableValueId() == null)
                .filter(one -> !written.contains(one.getName())
                        && one.findAliases(context.getConfig()).stream()
                                .noneMatch(alias -> written.contains(alias.getSimpleName())))
                // Another instantiator, such as Kotlin's, may have a default value.
                .filter(one ->
                        one.isRequired() || (creators.getClass() == StdValueInstantiator.class && failsIfAbsent(one)))
                .findFirst()
                .map(one -> "Jackson needs '" + one.getName() + "' to create a "
                        + bean.handledType().getName() + ", but writes only " + written
                        + ". Give the field and its constructor parameter a @JsonProperty with the written name, or"
                        + " use a wrapper type for a value that is left out");
    }

    /** Jackson 3.1 takes an absent primitive for null, which it refuses by default. Jackson 3.3 does not. */
    private boolean failsIfAbsent(SettableBeanProperty parameter) {
        try {
            // An ignored parameter has no deserializer yet.
            var provider =
                    parameter.hasValueDeserializer() ? parameter.getNullValueProvider() : root(parameter.getType());
            provider.getAbsentValue(context);
            return false;
        } catch (DatabindException refused) {
            return true;
        }
    }

    /** A constructor that takes one string or number does not fit a class that is written as an object. */
    private boolean canCreate(BeanDeserializerBase bean) {
        ValueInstantiator creators = bean.getValueInstantiator();
        if (creators.canCreateUsingDefault()
                || creators.canCreateFromObjectWith()
                || creators.canCreateUsingDelegate()
                || creators.canCreateUsingArrayDelegate()) {
            return true;
        }
        return (creators.canInstantiate() || creators.canCreateFromBigDecimal() || creators.canCreateFromBigInteger())
                && !(mapper._serializationContext().findValueSerializer(bean.handledType())
                        instanceof BeanSerializerBase);
    }
}
