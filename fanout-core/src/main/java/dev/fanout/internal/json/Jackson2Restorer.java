// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationConfig;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonPOJOBuilder;
import com.fasterxml.jackson.databind.deser.BasicDeserializerFactory;
import com.fasterxml.jackson.databind.deser.BeanDeserializerBase;
import com.fasterxml.jackson.databind.deser.BeanDeserializerModifier;
import com.fasterxml.jackson.databind.deser.BuilderBasedDeserializer;
import com.fasterxml.jackson.databind.deser.DefaultDeserializationContext;
import com.fasterxml.jackson.databind.deser.std.DelegatingDeserializer;
import com.fasterxml.jackson.databind.introspect.AnnotatedMember;
import com.fasterxml.jackson.databind.introspect.AnnotatedMethod;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.util.NameTransformer;
import com.fasterxml.jackson.databind.util.TokenBuffer;
import dev.fanout.internal.json.UnreadProperties.Written;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Applies {@link UnreadProperties} to the objects that Jackson 2 decodes, at any depth. Leaves other classes alone. */
final class Jackson2Restorer extends BeanDeserializerModifier implements UnreadProperties.Trees {

    private static final long serialVersionUID = 1L;
    private static final ObjectMapper PLAIN = new ObjectMapper();

    private final transient Supplier<ObjectMapper> mapper;

    private Jackson2Restorer(Supplier<ObjectMapper> mapper) {
        this.mapper = mapper;
    }

    static SimpleModule module(Supplier<ObjectMapper> mapper) {
        return new SimpleModule(Jackson2Restorer.class.getName()) {
            private static final long serialVersionUID = 1L;

            @Override
            public void setupModule(SetupContext context) {
                // Adding moves a modifier to the front. The application's must run first: they may expect a bean
                // deserializer.
                Deque<BeanDeserializerModifier> modifiers = new ArrayDeque<>();
                if (context.<ObjectMapper>getOwner().getDeserializationContext().getFactory()
                        instanceof BasicDeserializerFactory factory) {
                    factory.getFactoryConfig().deserializerModifiers().forEach(modifiers::push);
                }
                modifiers.push(new Jackson2Restorer(mapper));
                modifiers.forEach(context::addBeanDeserializerModifier);
            }
        };
    }

    @Override
    public JsonDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription description, JsonDeserializer<?> deserializer) {
        JsonDeserializer<?> inner =
                deserializer instanceof DelegatingDeserializer ? deserializer.getDelegatee() : deserializer;
        if (!(inner instanceof BeanDeserializerBase bean)
                || bean.getValueInstantiator().canCreateUsingDelegate()) {
            return deserializer;
        }
        try {
            JavaType type = bean instanceof BuilderBasedDeserializer ? built(description) : description.getType();
            BeanDescription written = mapper.get().getSerializationConfig().introspect(type);
            List<Written<BeanPropertyDefinition>> all = written.findProperties().stream()
                    .filter(BeanPropertyDefinition::couldSerialize)
                    .map(one -> new Written<>(
                            one,
                            one.getName(),
                            one.getInternalName(),
                            one.getAccessor().getRawType(),
                            one.getAccessor().getAnnotation(JsonProperty.class)))
                    .toList();
            Set<String> read = new HashSet<>();
            bean.properties().forEachRemaining(property -> read.add(property.getName()));
            Set<String> ignored = new HashSet<>(description.getIgnoredPropertyNames());
            var annotation = written.getClassInfo().getAnnotation(JsonIgnoreProperties.class);
            ignored.addAll(JsonIgnoreProperties.Value.from(annotation).getIgnored());
            var parameters = Stream.ofNullable(bean.getValueInstantiator().getFromObjectArguments(config));
            var named = parameters.flatMap(Stream::of).map(BeanProperty::getName);
            var arguments = bean instanceof BuilderBasedDeserializer ? read : Set.copyOf(named.toList());
            var unread = new UnreadProperties<>(type.getRawClass(), all, read, ignored, arguments, this);
            return unread.isEmpty()
                    ? deserializer
                    : new Restoring(deserializer, new Target(type, unread, mapper.get()), NameTransformer.NOP);
        } catch (RuntimeException unwritable) {
            return deserializer; // such as a class with conflicting getters, which is only read
        }
    }

    private static JavaType built(BeanDescription builder) {
        JsonPOJOBuilder names = builder.getClassInfo().getAnnotation(JsonPOJOBuilder.class);
        AnnotatedMethod build = builder.findMethod(names == null ? "build" : names.buildMethodName(), null);
        return build == null ? builder.getType() : build.getType();
    }

    @Override
    public Object parse(String json) {
        try {
            return mapper.get().readTree(json);
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    @Override
    public List<?> owners(Object node, String name) {
        return ((JsonNode) node).findParents(name);
    }

    @Override
    public Object unwrap(Object json) {
        return PLAIN.convertValue(json, Object.class);
    }

    @Override
    public Function<String, ?> write(Object value) {
        try {
            return mapper.get().readTree(mapper.get().writeValueAsString(value))::get;
        } catch (IOException failure) {
            throw new UncheckedIOException(failure);
        }
    }

    private record Target(JavaType type, UnreadProperties<BeanPropertyDefinition> unread, ObjectMapper mapper) {}

    /** Buffers an object's tokens, so that it can read them again after the bean's own deserializer. */
    static final class Restoring extends DelegatingDeserializer {

        private static final long serialVersionUID = 1L;

        private final transient Target target;
        private final transient NameTransformer names;

        private Restoring(JsonDeserializer<?> bean, Target target, NameTransformer names) {
            super(bean);
            this.names = names;
            this.target = target;
        }

        @Override
        protected JsonDeserializer<?> newDelegatingInstance(JsonDeserializer<?> bean) {
            return new Restoring(bean, target, names);
        }

        @Override
        public JsonDeserializer<Object> unwrappingDeserializer(NameTransformer prefix) {
            NameTransformer chained = NameTransformer.chainedTransformer(prefix, names);
            return new Restoring(_delegatee.unwrappingDeserializer(prefix), target, chained);
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            // A polymorphic object starts after its type id.
            boolean isObject = parser.hasToken(JsonToken.START_OBJECT) || parser.hasToken(JsonToken.FIELD_NAME);
            if (!isObject || context.getAttribute(Restoring.class) != null) {
                return super.deserialize(parser, context);
            }
            TokenBuffer tokens = context.bufferForInputBuffering(parser).deserialize(parser, context);
            Object value = super.deserialize(tokens.asParserOnFirstToken(), context);
            if (target.type().getRawClass().isInstance(value)) {
                JsonNode stored = context.readTree(tokens.asParserOnFirstToken());
                UnreadProperties.Reader<BeanPropertyDefinition> reader =
                        (property, field) -> read(tokens.asParserOnFirstToken(), context, property, field);
                target.unread.restore(value, stored, names::transform, json -> again(json, tokens, context), reader);
            }
            return value;
        }

        /** Uses a new context, because a context refuses an object id that it has seen. */
        private Object again(@Nullable String json, TokenBuffer tokens, DeserializationContext first)
                throws IOException {
            JsonParser parser = json != null ? target.mapper().createParser(json) : tokens.asParser();
            parser.nextToken();
            var context = ((DefaultDeserializationContext) first)
                    .createInstance(first.getConfig(), parser, target.mapper().getInjectableValues());
            return super.deserialize(parser, context.setAttribute(Restoring.class, true));
        }

        private @Nullable Object read(
                JsonParser object, DeserializationContext context, BeanPropertyDefinition property, Field field)
                throws IOException {
            while (object.nextValue() != null
                    && !names.transform(property.getName()).equals(object.currentName())) {
                object.skipChildren();
            }
            JavaType owner = target.type().findSuperType(field.getDeclaringClass());
            JavaType type = context.getTypeFactory().resolveMemberType(field.getGenericType(), owner.getBindings());
            if (object.hasToken(JsonToken.VALUE_NULL)) {
                return context.findRootValueDeserializer(type).getNullValue(context);
            }
            AnnotatedMember accessor = property.getAccessor();
            var owned = new BeanProperty.Std(property.getFullName(), type, null, accessor, property.getMetadata());
            boolean formatted = accessor.hasAnnotation(JsonFormat.class);
            return formatted ? context.readPropertyValue(object, owned, type) : context.readValue(object, type);
        }
    }
}
