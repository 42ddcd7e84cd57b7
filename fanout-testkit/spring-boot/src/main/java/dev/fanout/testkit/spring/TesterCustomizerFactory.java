// SPDX-License-Identifier: Apache-2.0
package dev.fanout.testkit.spring;

import dev.fanout.testkit.internal.TestProperty;
import java.util.List;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * Adds {@link FanoutTester} to every test context, so that tests on a database of their own can use it too. Declares the
 * JVM a test before the context starts an engine.
 */
final class TesterCustomizerFactory implements ContextCustomizerFactory {

    @Override
    public ContextCustomizer createContextCustomizer(
            Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
        TestProperty.setIfAbsent();
        return new Customizer();
    }

    /** All instances are equal, so they do not defeat context caching. */
    private record Customizer() implements ContextCustomizer {

        @Override
        public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
            context.getBeanFactory().registerSingleton("fanoutTester", new FanoutTester(context));
            RootBeanDefinition indexes = new RootBeanDefinition(TestIndexes.class);
            indexes.setAutowireMode(RootBeanDefinition.AUTOWIRE_CONSTRUCTOR);
            indexes.setLazyInit(false);
            ((BeanDefinitionRegistry) context.getBeanFactory()).registerBeanDefinition("fanoutTestIndexes", indexes);
            context.getEnvironment()
                    .getPropertySources()
                    .addFirst(new MapPropertySource(
                            "fanoutTestIndexes", TestIndexes.randomNames(context.getEnvironment())));
        }
    }
}
