// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.documents;

import dev.fanout.StartRefusedException;
import dev.fanout.documents.DocumentStream;
import dev.fanout.documents.Documents;
import dev.fanout.spring.boot.internal.FanoutProperties;
import dev.fanout.spring.boot.internal.RelaxedNames;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.annotation.Qualifier;
import org.springframework.beans.factory.support.AutowireCandidateQualifier;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotationMetadata;

/** Registers a {@link DocumentStream} bean per definition, qualified by the name of the definition's bean or by its property key. */
public final class DocumentStreamRegistrar implements ImportBeanDefinitionRegistrar {

    private final ListableBeanFactory beans;
    private final Environment environment;

    DocumentStreamRegistrar(BeanFactory beans, Environment environment) {
        this.beans = (ListableBeanFactory) beans;
        this.environment = environment;
    }

    @Override
    public void registerBeanDefinitions(AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
        for (String name : beans.getBeanNamesForType(Documents.class, true, false)) {
            register(registry, name);
        }
        if (DocumentRegistry.hasOwnEngine(beans)) {
            Binder.get(environment)
                    .bind("fanout.documents", Bindable.mapOf(String.class, FanoutProperties.Document.class))
                    .ifBound(definitions ->
                            RelaxedNames.merge(definitions).keySet().forEach(name -> register(registry, name)));
        }
    }

    private static void register(BeanDefinitionRegistry registry, String qualifier) {
        String name = qualifier + "DocumentStream";
        if (registry.containsBeanDefinition(name)) {
            throw StartRefusedException.of(
                    "documents " + qualifier + ": the bean name '" + name + "' is taken",
                    "define them once, as a Documents bean or under fanout.documents, and let the"
                            + " starter create their DocumentStream");
        }
        RootBeanDefinition stream = new RootBeanDefinition();
        stream.setTargetType(DocumentStream.class);
        stream.setFactoryBeanName(DocumentRegistry.BEAN);
        stream.setFactoryMethodName("stream");
        stream.getConstructorArgumentValues().addIndexedArgumentValue(0, qualifier);
        stream.addQualifier(new AutowireCandidateQualifier(Qualifier.class, qualifier));
        registry.registerBeanDefinition(name, stream);
    }
}
