// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.NativeDetector;
import org.springframework.core.Ordered;
import org.springframework.core.SpringProperties;

/**
 * Removes Spring Boot 3's Flyway beans from an application that does not use Flyway.
 *
 * <p>fanout depends on {@code flyway-core}, and Boot 3 runs Flyway on the application's schema whenever that jar is on the class
 * path. Flyway then refuses a schema that has tables, or adds its history table to an empty one. The beans stay if
 * {@link FlywayUsage} finds any sign of use. Boot 4 needs none of this: its Flyway auto-configuration is a separate module.
 *
 * <p>Boot loads this class from {@code META-INF/spring.factories}.
 */
final class UnusedFlywayRemover implements ApplicationContextInitializer<ConfigurableApplicationContext> {

    private static final String AUTO_CONFIGURATION =
            "org.springframework.boot.autoconfigure.flyway.FlywayAutoConfiguration";
    private static final String ENDPOINT_AUTO_CONFIGURATION =
            "org.springframework.boot.actuate.autoconfigure.flyway.FlywayEndpointAutoConfiguration";

    @Override
    public void initialize(ConfigurableApplicationContext context) {
        // An ahead-of-time build has already removed or kept the beans.
        if (NativeDetector.inNativeImage() || SpringProperties.getFlag("spring.aot.enabled")) {
            return;
        }
        // A post-processor added here runs before all post-processor beans. Those may still add properties, so the
        // removal
        // is a bean with its own order.
        context.addBeanFactoryPostProcessor(beans -> {
            if (beans.containsBeanDefinition(AUTO_CONFIGURATION) && !beans.containsSingleton(Removal.class.getName())) {
                beans.registerSingleton(Removal.class.getName(), new Removal(context));
            }
        });
    }

    private record Removal(ConfigurableApplicationContext context) implements BeanFactoryPostProcessor, Ordered {

        /** At order 0, Boot makes the beans that use the database depend on Flyway's beans by name. */
        @Override
        public int getOrder() {
            return -1;
        }

        @Override
        public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
            List<String> autoConfigured = new ArrayList<>();
            for (String name : beans.getBeanDefinitionNames()) {
                if (isAutoConfigured(beans.getBeanDefinition(name))) {
                    autoConfigured.add(name);
                }
            }
            if (beans instanceof BeanDefinitionRegistry registry
                    && !new FlywayUsage(context, autoConfigured).exists()) {
                autoConfigured.forEach(registry::removeBeanDefinition);
                LoggerFactory.getLogger(UnusedFlywayRemover.class)
                        .debug("Removed Spring Boot's Flyway beans because the application has no Flyway migrations or"
                                + " settings. Set spring.flyway.enabled=true to keep them.");
            }
        }

        /** Matches the two configuration classes, their nested classes and the beans that those declare. */
        private static boolean isAutoConfigured(BeanDefinition definition) {
            return Stream.of(definition.getBeanClassName(), definition.getFactoryBeanName())
                    .filter(Objects::nonNull)
                    .anyMatch(name ->
                            name.startsWith(AUTO_CONFIGURATION) || name.startsWith(ENDPOINT_AUTO_CONFIGURATION));
        }
    }
}
