// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import dev.fanout.internal.json.UnreadProperties.Written;
import java.lang.reflect.Field;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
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
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.PropertyNamingStrategy;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonPOJOBuilder;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.BasicDeserializerFactory;
import tools.jackson.databind.deser.BeanDeserializerBuilder;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.bean.BeanDeserializerBase;
import tools.jackson.databind.deser.bean.BuilderBasedDeserializer;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.introspect.NopAnnotationIntrospector;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.util.ClassUtil;
import tools.jackson.databind.util.NameTransformer;
import tools.jackson.databind.util.TokenBuffer;

/** Applies {@link UnreadProperties} to the objects that Jackson 3 decodes, at any depth. Leaves other classes alone. */
final class Jackson3Restorer extends ValueDeserializerModifier implements UnreadProperties.Trees {

    private static final long serialVersionUID = 1L;
    private static final ObjectMapper PLAIN = new ObjectMapper();

    private final transient Supplier<ObjectMapper> mapper;
    private final Aliases aliases = new Aliases();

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
                var restorer = new Jackson3Restorer(mapper);
                context.insertAnnotationIntrospector(restorer.aliases);
                modifiers.push(restorer);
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
                    : new Restoring(
                            deserializer,
                            new Target(type, unread, storedNames(type), mapper.get()),
                            NameTransformer.NOP);
        } catch (RuntimeException unwritable) {
            return deserializer; // such as a class with conflicting getters, which is only read
        }
    }

    /** Lets each property read its {@link StoredNames}. */
    @Override
    public BeanDeserializerBuilder updateBuilder(
            DeserializationConfig config, BeanDescription.Supplier description, BeanDeserializerBuilder builder) {
        Map<String, String> written;
        try {
            written = storedNames(builder.getBuildMethod() != null ? built(description.get()) : description.getType());
        } catch (RuntimeException unwritable) {
            return builder;
        }
        Function<BeanProperty, List<PropertyName>> declared = property -> {
            var member = property.getMember();
            var names =
                    member == null ? null : config.getAnnotationIntrospector().findPropertyAliases(config, member);
            return names == null ? List.of() : names;
        };
        Set<String> taken = new HashSet<>();
        builder.getProperties().forEachRemaining(property -> {
            taken.add(property.getName());
            declared.apply(property).forEach(alias -> taken.add(alias.getSimpleName()));
        });
        builder.getProperties().forEachRemaining(property -> {
            for (String alias : StoredNames.aliases(property.getName(), written, taken)) {
                if (!builder.hasIgnorable(alias)) {
                    List<PropertyName> names = new ArrayList<>(declared.apply(property));
                    names.add(PropertyName.construct(alias));
                    aliases.byMember.put(property.getMember(), names);
                }
            }
        });
        return builder;
    }

    /** Maps the name of each written property to its name in Jackson 2, unless another property now has that name. */
    private Map<String, String> storedNames(JavaType type) {
        var config = mapper.get().serializationConfig();
        BeanDescription bean = mapper.get()._serializationContext().introspectBeanDescription(type);
        Object naming = config.getAnnotationIntrospector().findNamingStrategy(config, bean.getClassInfo());
        Map<String, String> names = new HashMap<>();
        var written = bean.findProperties().stream()
                .filter(BeanPropertyDefinition::couldSerialize)
                .toList();
        written.forEach(one -> names.put(one.getName(), one.getName()));
        for (BeanPropertyDefinition one : written) {
            AnnotatedMethod getter = one.getGetter();
            if (getter != null && !one.isExplicitlyNamed() && getter.getName().matches("(get|is)\\p{Lu}{2}.*")) {
                Object strategy = naming instanceof Class<?> own
                        ? ClassUtil.createInstance(own, true)
                        : config.getPropertyNamingStrategy();
                String old = StoredNames.inJackson2(getter.getName());
                old = strategy instanceof PropertyNamingStrategy rule
                        ? rule.nameForGetterMethod(config, getter, old)
                        : old;
                names.put(one.getName(), names.containsKey(old) ? one.getName() : old);
            }
        }
        return names;
    }

    /** Jackson accepts aliases only from an introspector. An inherited member has one instance for each subclass. */
    private static final class Aliases extends NopAnnotationIntrospector {

        private static final long serialVersionUID = 1L;

        private final transient Map<Annotated, List<PropertyName>> byMember =
                Collections.synchronizedMap(new IdentityHashMap<>());

        @Override
        public @Nullable List<PropertyName> findPropertyAliases(MapperConfig<?> config, Annotated member) {
            return byMember.get(member);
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

    private record Target(
            JavaType type,
            UnreadProperties<BeanPropertyDefinition> unread,
            Map<String, String> oldNames,
            ObjectMapper mapper) {}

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
                UnaryOperator<String> keys = name -> names.transform(
                        stored.has(names.transform(name))
                                ? name
                                : target.oldNames().getOrDefault(name, name));
                UnreadProperties.Reader<BeanPropertyDefinition> reader = (property, field) -> read(
                        tokens.asParserOnFirstToken(context), context, keys.apply(property.getName()), property, field);
                target.unread.restore(value, stored, keys, json -> again(json, tokens), reader);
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
                JsonParser object,
                DeserializationContext context,
                String key,
                BeanPropertyDefinition property,
                Field field) {
            while (object.nextValue() != null && !key.equals(object.currentName())) {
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
