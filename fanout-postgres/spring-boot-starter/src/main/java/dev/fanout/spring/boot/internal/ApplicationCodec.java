// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal;

import dev.fanout.Codec;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Creates a codec from the application's JSON mapper. */
public final class ApplicationCodec {

    private static final Logger LOG = LoggerFactory.getLogger(ApplicationCodec.class);

    // Class names, because either version may be absent.
    private static final Jackson JACKSON2 =
            new Jackson("com.fasterxml.jackson.databind.ObjectMapper", "spring.jackson2.deserialization");
    private static final Jackson JACKSON3 =
            new Jackson("tools.jackson.databind.ObjectMapper", "spring.jackson.datatype.datetime");

    private ApplicationCodec() {}

    /**
     * Creates the codec.
     *
     * @param context the application
     * @return a codec on the only or primary mapper bean, or the default codec
     * @throws dev.fanout.StartRefusedException if that mapper wraps or unwraps root values
     */
    public static Codec of(ApplicationContext context) {
        String preferred = context.getEnvironment().getProperty("spring.http.converters.preferred-json-mapper");
        List<Jackson> versions =
                "jackson2".equalsIgnoreCase(preferred) ? List.of(JACKSON2, JACKSON3) : List.of(JACKSON3, JACKSON2);
        return versions.stream()
                .flatMap(version -> version.codec(context).stream())
                .findFirst()
                .orElseGet(Codec::defaultCodec);
    }

    private record Jackson(String mapperClass, String featurePrefix) {

        /** Jackson enables the feature by default, so only the property shows that the application has chosen it. */
        boolean configuresOffsets(ApplicationContext context) {
            return Binder.get(context.getEnvironment())
                    .bind(featurePrefix + ".adjust-dates-to-context-time-zone", String.class)
                    .isBound();
        }

        Optional<Codec> codec(ApplicationContext context) {
            ClassLoader loader = Codec.class.getClassLoader();
            if (!ClassUtils.isPresent(mapperClass, loader)) {
                return Optional.empty();
            }
            Class<?> type = ClassUtils.resolveClassName(mapperClass, loader);
            Object mapper = context.getBeanProvider(type).getIfUnique();
            if (mapper == null && context.getBeanNamesForType(type).length > 1) {
                LOG.info("fanout uses none of the {} beans, because none is primary", mapperClass);
            }
            try {
                return Optional.ofNullable(mapper).map(bean -> Codec.basedOn(bean, !configuresOffsets(context)));
            } catch (IllegalArgumentException notJson) {
                LOG.info("fanout does not use the application's mapper bean: {}", notJson.getMessage());
                return Optional.empty();
            }
        }
    }
}
