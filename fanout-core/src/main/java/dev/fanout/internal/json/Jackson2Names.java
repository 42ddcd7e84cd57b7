// SPDX-License-Identifier: Apache-2.0
package dev.fanout.internal.json;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.PropertyName;
import tools.jackson.databind.PropertyNamingStrategy;
import tools.jackson.databind.introspect.AnnotatedMethod;
import tools.jackson.databind.introspect.BeanPropertyDefinition;
import tools.jackson.databind.util.ClassUtil;

/**
 * Warns once of each property that Jackson 2 has stored under another name: {@code getEMail()} is {@code email} there, and
 * {@code eMail} in Jackson 3. It adds no alias, because the old name may belong to another value in the same JSON.
 */
final class Jackson2Names {

    private static final Logger LOG = LoggerFactory.getLogger(Jackson2Names.class);

    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    void check(DeserializationConfig config, BeanDescription bean) {
        for (BeanPropertyDefinition property : bean.findProperties()) {
            AnnotatedMethod getter = property.getGetter();
            if (getter == null
                    || property.isExplicitlyNamed()
                    || !getter.getName().matches("(get|is)\\p{Lu}{2}.*")) {
                continue;
            }
            String old = oldName(config, bean, getter);
            List<PropertyName> aliases = config.getAnnotationIntrospector().findPropertyAliases(config, getter);
            String member = bean.getBeanClass().getName() + "." + getter.getName();
            if (!old.equals(property.getName()) && aliases == null && reported.add(member)) {
                LOG.warn(
                        "{}(): Jackson 3 reads '{}', so it loses the value that Jackson 2 (Spring Boot 3) stored as '{}'. If"
                                + " you have such events, put @JsonAlias(\"{}\") on the getter, and otherwise @JsonProperty(\"{}\")",
                        member,
                        property.getName(),
                        old,
                        old,
                        property.getName());
            }
        }
    }

    /** Jackson 2 puts all leading capitals in lower case. */
    private static String oldName(DeserializationConfig config, BeanDescription bean, AnnotatedMethod getter) {
        char[] name = getter.getName().replaceFirst("^(get|is)", "").toCharArray();
        for (int i = 0; i < name.length && Character.isUpperCase(name[i]); i++) {
            name[i] = Character.toLowerCase(name[i]);
        }
        Object own = config.getAnnotationIntrospector().findNamingStrategy(config, bean.getClassInfo());
        Object naming = own instanceof Class<?> type
                ? ClassUtil.createInstance(type, true)
                : config.getPropertyNamingStrategy();
        return naming instanceof PropertyNamingStrategy strategy
                ? strategy.nameForGetterMethod(config, getter, new String(name))
                : new String(name);
    }
}
