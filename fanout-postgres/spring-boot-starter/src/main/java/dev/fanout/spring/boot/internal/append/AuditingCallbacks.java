// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.append;

import jakarta.persistence.EntityListeners;
import jakarta.persistence.PreUpdate;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.hibernate.type.CompositeType;
import org.hibernate.type.Type;

/** Recognizes an entity whose only {@code @PreUpdate} callback is Spring Data's, which sets the modification's time and user. */
final class AuditingCallbacks {

    private static final String AUDITING = "org.springframework.data.jpa.domain.support.AuditingEntityListener";

    private static final ClassValue<Boolean> ONLY_AUDITED = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> entity) {
            List<String> listeners = hierarchy(entity)
                    .flatMap(type -> Stream.ofNullable(type.getDeclaredAnnotation(EntityListeners.class)))
                    .flatMap(declared -> Stream.<Class<?>>of(declared.value()))
                    .filter(HAS_CALLBACK::get)
                    .map(Class::getName)
                    .distinct()
                    .toList();
            // A mapping file can add listeners that no annotation shows.
            return listeners.equals(List.of(AUDITING))
                    && !HAS_CALLBACK.get(entity)
                    && entity.getResource("/META-INF/orm.xml") == null;
        }
    };

    private static final ClassValue<Boolean> HAS_CALLBACK = new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> owner) {
            return hierarchy(owner)
                    .flatMap(type -> Stream.of(type.getDeclaredMethods()))
                    .anyMatch(method -> method.isAnnotationPresent(PreUpdate.class));
        }
    };

    private AuditingCallbacks() {}

    static boolean areTheOnlyOnes(Class<?> entity, Type[] attributes) {
        return ONLY_AUDITED.get(entity) && !anyEmbeddableHasCallback(attributes);
    }

    private static boolean anyEmbeddableHasCallback(Type[] attributes) {
        return Stream.of(attributes)
                .anyMatch(type -> type instanceof CompositeType parts
                        && (HAS_CALLBACK.get(parts.getReturnedClass())
                                || anyEmbeddableHasCallback(parts.getSubtypes())));
    }

    private static Stream<Class<?>> hierarchy(Class<?> type) {
        return Stream.<Class<?>>iterate(type, Objects::nonNull, Class::getSuperclass);
    }
}
