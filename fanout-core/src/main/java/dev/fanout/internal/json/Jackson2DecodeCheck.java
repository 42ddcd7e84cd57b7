// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonMappingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.deser.AbstractDeserializer;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.SettableBeanProperty;
import com.fasterxml.jackson.databind.deser.ValueInstantiator;
import com.fasterxml.jackson.databind.deser.impl.UnsupportedTypeDeserializer;
import com.fasterxml.jackson.databind.deser.std.ContainerDeserializerBase;
import com.fasterxml.jackson.databind.ser.std.BeanSerializerBase;
import dev.fanout.internal.json.PropertyNames.Property;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Inspects the deserializers of Jackson 2 for a type and its properties. Creates no instance of the type. */
final class Jackson2DecodeCheck {

    private final ObjectMapper mapper;
    private final DeserializationContext context;
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>());

    Jackson2DecodeCheck(ObjectMapper mapper) {
        this.mapper = mapper;
        this.context = ((DefaultDeserializationContext) mapper.getDeserializationContext())
                .createDummyInstance(mapper.getDeserializationConfig());
    }

    /** Explains why the type, or the type of one of its properties, cannot be decoded. */
    Optional<String> problem(Type type) {
        try {
            // A problem handler may create what Jackson cannot.
            return context.getConfig().getProblemHandlers() != null
                    ? Optional.empty()
                    : Optional.ofNullable(inspect(root(type)));
        } catch (JsonMappingException invalid) {
            return Optional.of(JacksonExceptionRedactor.describe(invalid));
        }
    }

    /** Explains why decoding to the type would succeed and set no field. */
    Optional<String> lostFields(Type type) {
        try {
            return Optional.ofNullable(root(type) instanceof BeanDeserializerBase bean ? lostFields(bean) : null);
        } catch (JsonMappingException invalid) {
            return Optional.empty(); // decoding reports it
        }
    }

    Set<String> writtenNames(Class<?> type) {
        Set<String> names = new TreeSet<>();
        try {
            mapper.getSerializerProviderInstance()
                    .findValueSerializer(type)
                    .properties()
                    .forEachRemaining(one -> names.add(one.getName()));
        } catch (JsonMappingException _) {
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
        } catch (JsonMappingException _) {
            // decoding reports it
        }
        return names;
    }

    boolean losesProperties(Class<?> subclass, Class<?> base) {
        try {
            var writers = mapper.getSerializerProviderInstance();
            var reads = context.getConfig().findTypeDeserializer(mapper.constructType(base));
            var writes = writers.findTypeSerializer(mapper.constructType(subclass));
            Class<?> decoded = reads == null ? base : subclass; // deduction and custom resolvers need an instance
            if (reads != null && writes != null && PayloadClasses.isBuiltIn(writes.getTypeIdResolver())) {
                String id = writes.getTypeIdResolver().idFromValueAndType(null, subclass);
                var selected = reads.getTypeIdResolver().typeFromId(context, id);
                decoded = selected == null ? reads.getDefaultImpl() : selected.getRawClass();
            }
            if (decoded == null) {
                return true; // an unknown type id fails each delivery
            }
            Set<String> lost = writtenNames(subclass);
            lost.removeAll(writtenNames(decoded));
            var root = context.findContextualValueDeserializer(mapper.constructType(decoded), null);
            var reader = root instanceof Jackson2Restorer.Restoring ? root.getDelegatee() : root;
            return !lost.isEmpty()
                    && reader instanceof BeanDeserializerBase bean
                    && context.getConfig().introspect(bean.getValueType()).findAnySetterAccessor() == null
                    && !bean.getValueInstantiator().canCreateUsingDelegate();
        } catch (IOException _) {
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

    private JsonDeserializer<?> root(Type type) throws JsonMappingException {
        return context.findRootValueDeserializer(mapper.constructType(type));
    }

    private @Nullable String inspect(@Nullable JsonDeserializer<?> deserializer) throws JsonMappingException {
        if (deserializer == null || !visited.add(deserializer)) {
            return null;
        }
        if (deserializer instanceof UnsupportedTypeDeserializer) {
            return PayloadClasses.noModule(deserializer.handledType());
        }
        if (deserializer instanceof AbstractDeserializer abstractType && abstractType.getObjectIdReader() == null) {
            return PayloadClasses.noCreator(deserializer.handledType());
        }
        if (deserializer instanceof ContainerDeserializerBase<?> container) {
            JsonDeserializer<?> element = container.getContentDeserializer();
            // Only the root deserializer of a class shows whether the class is polymorphic.
            return element instanceof BeanDeserializerBase
                            || element instanceof Jackson2Restorer.Restoring
                            || element instanceof AbstractDeserializer
                    ? inspect(root(container.getContentType()))
                    : inspect(element);
        }
        boolean restored = deserializer instanceof Jackson2Restorer.Restoring;
        return (restored ? deserializer.getDelegatee() : deserializer) instanceof BeanDeserializerBase bean
                ? inspectBean(bean, restored)
                : null;
    }

    private @Nullable String inspectBean(BeanDeserializerBase bean, boolean restored) throws JsonMappingException {
        if (!canCreate(bean)) {
            return PayloadClasses.noCreator(bean.handledType());
        }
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

    /** A constructor that takes one string or number does not fit a class that is written as an object. */
    private boolean canCreate(BeanDeserializerBase bean) throws JsonMappingException {
        ValueInstantiator creators = bean.getValueInstantiator();
        if (creators.canCreateUsingDefault()
                || creators.canCreateFromObjectWith()
                || creators.canCreateUsingDelegate()
                || creators.canCreateUsingArrayDelegate()) {
            return true;
        }
        return (creators.canInstantiate() || creators.canCreateFromBigDecimal() || creators.canCreateFromBigInteger())
                && !(mapper.getSerializerProviderInstance().findValueSerializer(bean.handledType())
                        instanceof BeanSerializerBase);
    }
}
