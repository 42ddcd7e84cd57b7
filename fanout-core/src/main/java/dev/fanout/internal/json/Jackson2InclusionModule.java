// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonInclude.Include;
import com.fasterxml.jackson.databind.AnnotationIntrospector;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationConfig;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.cfg.MutableConfigOverride;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotationIntrospectorPair;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.BeanPropertyWriter;
import com.fasterxml.jackson.databind.ser.BeanSerializerModifier;
import com.fasterxml.jackson.databind.ser.std.NullSerializer;
import com.fasterxml.jackson.databind.type.TypeBindings;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.databind.type.TypeModifier;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Applies {@link Inclusions} to a copy of a Jackson 2 mapper, and turns off the features that drop values. */
final class Jackson2InclusionModule extends SimpleModule {

    private static final long serialVersionUID = 1L;

    Jackson2InclusionModule() {
        super(Jackson2InclusionModule.class.getName());
    }

    @Override
    @SuppressWarnings("deprecation") // Applications can still disable these features.
    public void setupModule(SetupContext context) {
        ObjectMapper copy = context.getOwner();
        SerializationConfig config = copy.getSerializationConfig();
        Consumer<Class<?>> overrides = type -> resetOverride(config, type);
        copy.setConfig(config.with(new Annotations(config.getAnnotationIntrospector(), overrides)))
                .setDefaultPropertyInclusion(Inclusions.byDefault(config.getDefaultPropertyInclusion()))
                .setDefaultSetterInfo(Inclusions.readingNulls(config.getDefaultSetterInfo()))
                .enable(SerializationFeature.WRITE_EMPTY_JSON_ARRAYS, SerializationFeature.WRITE_NULL_MAP_VALUES)
                .configure(JsonNodeFeature.WRITE_NULL_PROPERTIES, true)
                .configure(JsonNodeFeature.READ_NULL_PROPERTIES, true);
        context.addBeanSerializerModifier(new InitialValues());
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
        public JsonInclude.Value findPropertyInclusion(Annotated annotated) {
            // Jackson resolves the subclass of a generic type without the type modifiers.
            overrides.accept(annotated.getRawType());
            return Inclusions.annotated(super.findPropertyInclusion(annotated), annotated.getRawType());
        }
    }

    /** Decides for each property what depends on the value that it has when the JSON lacks it. */
    private static final class InitialValues extends BeanSerializerModifier {

        private static final long serialVersionUID = 1L;

        @Override
        public List<BeanPropertyWriter> changeProperties(
                SerializationConfig config, BeanDescription bean, List<BeanPropertyWriter> properties) {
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
