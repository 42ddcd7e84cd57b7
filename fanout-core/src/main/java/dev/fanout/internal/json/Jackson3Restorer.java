// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.internal.json.UnreadProperties.Written;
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
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.BeanProperty;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonPOJOBuilder;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.deser.BasicDeserializerFactory;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.bean.BuilderBasedDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.NameTransformer;
import tools.jackson.databind.util.TokenBuffer;

/** Applies {@link UnreadProperties} to the objects that Jackson 3 decodes, at any depth. Leaves other classes alone. */
final class Jackson3Restorer extends ValueDeserializerModifier implements UnreadProperties.Trees {

    private static final long serialVersionUID = 1L;
    private static final ObjectMapper PLAIN = new ObjectMapper();

    private final transient Supplier<ObjectMapper> mapper;
    private final transient Jackson2Names oldNames = new Jackson2Names();

    private Jackson3Restorer(Supplier<ObjectMapper> mapper) {
        this.mapper = mapper;
    }

    static SimpleModule module(Supplier<ObjectMapper> mapper) {
        return new SimpleModule(Jackson3Restorer.class.getName()) {
            private static final long serialVersionUID = 1L;

            @Override
            public void setupModule(SetupContext context) {
                // Adding moves a modifier to the front. The application's must run first: they may expect a bean
                // deserializer.
                Deque<ValueDeserializerModifier> modifiers = new ArrayDeque<>();
                if (((MapperBuilder<?, ?>) context.getOwner()).deserializerFactory()
                        instanceof BasicDeserializerFactory factory) {
                    factory.getFactoryConfig().deserializerModifiers().forEach(modifiers::push);
                }
                modifiers.push(new Jackson3Restorer(mapper));
                modifiers.forEach(context::addDeserializerModifier);
            }
        };
    }

    @Override
    public ValueDeserializer<?> modifyDeserializer(
            DeserializationConfig config, BeanDescription.Supplier description, ValueDeserializer<?> deserializer) {
        ValueDeserializer<?> inner =
                deserializer instanceof DelegatingDeserializer ? deserializer.getDelegatee() : deserializer;
        if (!(inner instanceof BeanDeserializerBase bean)
                || bean.getValueInstantiator().canCreateUsingDelegate()) {
            return deserializer;
        }
        try {
            JavaType type = bean instanceof BuilderBasedDeserializer ? built(description.get()) : description.getType();
            BeanDescription written = mapper.get()._serializationContext().introspectBeanDescription(type);
            oldNames.check(config, written);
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
            Set<String> ignored = new HashSet<>(description.get().getIgnoredPropertyNames());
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
        return mapper.get().readTree(json);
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
        return mapper.get().readTree(mapper.get().writeValueAsString(value))::get;
    }

    private record Target(JavaType type, UnreadProperties<BeanPropertyDefinition> unread, ObjectMapper mapper) {}

    /** Buffers an object's tokens, so that it can read them again after the bean's own deserializer. */
    static final class Restoring extends DelegatingDeserializer {

        private final Target target;
        private final NameTransformer names;

        private Restoring(ValueDeserializer<?> bean, Target target, NameTransformer names) {
            super(bean);
            this.names = names;
            this.target = target;
        }

        @Override
        protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> bean) {
            return new Restoring(bean, target, names);
        }

        @Override
        public ValueDeserializer<Object> unwrappingDeserializer(
                DeserializationContext context, NameTransformer prefix) {
            NameTransformer chained = NameTransformer.chainedTransformer(prefix, names);
            return new Restoring(_delegatee.unwrappingDeserializer(context, prefix), target, chained);
        }

        @Override
        public Object deserialize(JsonParser parser, DeserializationContext context) {
            // A polymorphic object starts after its type id.
            boolean isObject = parser.hasToken(JsonToken.START_OBJECT) || parser.hasToken(JsonToken.PROPERTY_NAME);
            if (!isObject || context.getAttribute(Restoring.class) != null) {
                return super.deserialize(parser, context);
            }
            TokenBuffer tokens = context.bufferForInputBuffering(parser).deserialize(parser, context);
            Object value = super.deserialize(tokens.asParserOnFirstToken(context), context);
            if (target.type().getRawClass().isInstance(value)) {
                JsonNode stored = context.readTree(tokens.asParserOnFirstToken(context));
                UnreadProperties.Reader<BeanPropertyDefinition> reader =
                        (property, field) -> read(tokens.asParserOnFirstToken(context), context, property, field);
                target.unread.restore(value, stored, names::transform, json -> again(json, tokens), reader);
            }
            return value;
        }

        /** Uses a new context, because a context refuses an object id that it has seen. */
        private Object again(@Nullable String json, TokenBuffer tokens) {
            var context = target.mapper()._deserializationContext();
            context.setAttribute(Restoring.class, true);
            JsonParser parser = json != null ? target.mapper().createParser(json) : tokens.asParser(context);
            parser.nextToken();
            return super.deserialize(context.assignAndReturnParser(parser), context);
        }

        private @Nullable Object read(
                JsonParser object, DeserializationContext context, BeanPropertyDefinition property, Field field) {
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
