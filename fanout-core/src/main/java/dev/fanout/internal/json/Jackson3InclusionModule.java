// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.AnnotationIntrospector;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.SerializationConfig;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.cfg.JsonNodeFeature;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.cfg.MutableConfigOverride;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotationIntrospectorPair;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.BeanPropertyWriter;
import tools.jackson.databind.ser.ValueSerializerModifier;
import tools.jackson.databind.ser.std.NullSerializer;
import tools.jackson.databind.type.TypeBindings;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.type.TypeModifier;

/** Applies {@link Inclusions} to a copy of a Jackson 3 mapper, and turns off the features that drop values. */
final class Jackson3InclusionModule extends SimpleModule {

    private static final long serialVersionUID = 1L;

    private final transient Supplier<@Nullable ObjectMapper> mapper;

    /** The supplier returns null while Jackson builds the mapper. */
    Jackson3InclusionModule(Supplier<@Nullable ObjectMapper> mapper) {
        super(Jackson3InclusionModule.class.getName());
        this.mapper = mapper;
    }

    /** Runs after the application's modules, which Jackson sets up again for the copy. */
    @Override
    @SuppressWarnings("deprecation") // Applications can still disable this feature.
    public void setupModule(SetupContext context) {
        MapperBuilder<?, ?> copy = (MapperBuilder<?, ?>) context.getOwner();
        Consumer<Class<?>> overrides = type -> {
            ObjectMapper built = mapper.get();
            if (built != null) {
                resetOverride(built.serializationConfig(), type);
            }
        };
        copy.annotationIntrospector(new Annotations(copy.annotationIntrospector(), overrides))
                .changeDefaultPropertyInclusion(Inclusions::byDefault)
                .changeDefaultNullHandling(Inclusions::readingNulls)
                .enable(SerializationFeature.WRITE_EMPTY_JSON_ARRAYS)
                .enable(JsonNodeFeature.WRITE_NULL_PROPERTIES, JsonNodeFeature.READ_NULL_PROPERTIES);
        context.addSerializerModifier(new InitialValues());
        // Jackson does not list the config overrides, so each is reset when Jackson resolves its type.
        context.addTypeModifier(new TypeModifier() {
            @Override
            public JavaType modifyType(JavaType type, Type declared, TypeBindings bindings, TypeFactory factory) {
                overrides.accept(type.getRawClass());
                if (type.getContentType() != null) {
                    List.of(Map.class, type.getContentType().getRawClass()).forEach(overrides);
                }
                return type;
            }
        });
    }

    /** The copy has its own overrides. Threads may race here, because they all write the same values. */
    private static void resetOverride(SerializationConfig config, Class<?> type) {
        if (config.findConfigOverride(type) instanceof MutableConfigOverride override) {
            override.setInclude(Inclusions.configured(override.getInclude()))
                    .setIncludeAsProperty(Inclusions.configured(override.getIncludeAsProperty()));
        }
    }

    private static final class Annotations extends AnnotationIntrospectorPair {

        private static final long serialVersionUID = 1L;

        private final transient Consumer<Class<?>> overrides;

        Annotations(AnnotationIntrospector original, Consumer<Class<?>> overrides) {
            super(original, AnnotationIntrospector.nopInstance());
            this.overrides = overrides;
        }

        @Override
        public JsonInclude.Value findPropertyInclusion(MapperConfig<?> config, Annotated annotated) {
            // Jackson resolves the subclass of a generic type without the type modifiers.
            overrides.accept(annotated.getRawType());
            return Inclusions.annotated(super.findPropertyInclusion(config, annotated), annotated.getRawType());
        }
    }

    /** Decides for each property what depends on the value that it has when the JSON lacks it. */
    private static final class InitialValues extends ValueSerializerModifier {

        private static final long serialVersionUID = 1L;

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription.Supplier supplier, List<BeanPropertyWriter> properties) {
            BeanDescription bean = supplier.get();
            JsonInclude ofClass = bean.getClassAnnotations().get(JsonInclude.class);
            Include inherited =
                    bean.findPropertyInclusion(JsonInclude.Value.empty()).getValueInclusion();
            boolean byDefault = config.getDefaultPropertyInclusion().getValueInclusion() == Include.NON_NULL;
            JsonDeserialize reading = bean.getClassAnnotations().get(JsonDeserialize.class);
            boolean custom = reading != null;
            Class<?> builder = reading == null ? Void.class : reading.builder();
            // A creator, a builder or a deserializer may start from other values than the default constructor.
            Object initial = !custom
                            && properties.stream().anyMatch(BeanPropertyWriter::willSuppressNulls)
                            && bean.findProperties().stream().noneMatch(BeanPropertyDefinition::hasConstructorParameter)
                    ? Inclusions.orNull(() -> bean.instantiateBean(config.canOverrideAccessModifiers()))
                    : null;
            for (int i = 0; i < properties.size(); i++) {
                BeanPropertyWriter property = properties.get(i);
                BeanPropertyDefinition definition = definition(bean, property);
                if (definition == null || !property.willSuppressNulls() || property.hasNullSerializer()) {
                    continue;
                }
                JsonInclude own = property.getAnnotation(JsonInclude.class);
                Include declared = definition.findInclusion().getValueInclusion();
                Include annotated = declared == Include.USE_DEFAULTS ? inherited : declared;
                boolean needsNull = annotated == Include.USE_DEFAULTS
                        ? byDefault
                        : annotated != Include.CUSTOM
                                && (builder != Void.class
                                        || !Inclusions.passesNull(
                                                bean.getBeanClass(), !custom && definition.hasConstructorParameter()));
                if (needsNull) {
                    if ((annotated == Include.USE_DEFAULTS && !definition.couldDeserialize())
                            || !(Inclusions.startsNull(initial, property.getMember()::getValue)
                                    || Inclusions.builderRejectsNull(builder, definition.getInternalName()))) {
                        property.assignNullSerializer(NullSerializer.instance);
                    }
                } else if (definition.hasConstructorParameter()
                        && !property.isRequired()
                        && !property.isUnwrapping()
                        && Inclusions.omitsAbsent(
                                own, ofClass, property.getType().getRawClass())) {
                    properties.set(i, omittingAbsent(bean, definition, property));
                }
            }
            return properties;
        }

        private static @Nullable BeanPropertyDefinition definition(BeanDescription bean, BeanPropertyWriter property) {
            return bean.findProperties().stream()
                    .filter(definition ->
                            !property.isVirtual() && property.getMember().equals(definition.getAccessor()))
                    .findAny()
                    .orElse(null);
        }

        @SuppressWarnings("deprecation") // Later versions each add a parameter to this constructor.
        private static BeanPropertyWriter omittingAbsent(
                BeanDescription bean, BeanPropertyDefinition definition, BeanPropertyWriter property) {
            return new BeanPropertyWriter(
                    definition,
                    property.getMember(),
                    bean.getClassAnnotations(),
                    property.getType(),
                    property.getSerializer(),
                    property.getTypeSerializer(),
                    property.getSerializationType(),
                    /* suppressNulls= */ true,
                    BeanPropertyWriter.MARKER_FOR_EMPTY,
                    property.getViews());
        }
    }
}
