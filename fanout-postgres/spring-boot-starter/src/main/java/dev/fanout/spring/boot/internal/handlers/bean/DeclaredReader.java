// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.internal.handlers.bean;

import dev.fanout.ChildSpec;
import dev.fanout.internal.plan.Reader;
import java.util.List;
import java.util.SortedSet;

/** A {@link Reader}, with the first of the beans that receive its events. */
public record DeclaredReader(DeclaredBean bean, Reader reader) {

    public static DeclaredReader of(
            List<DeclaredBean> beans,
            ChildSpec<?> child,
            String stream,
            SortedSet<String> entities,
            SortedSet<String> required,
            boolean impliesHistory) {
        DeclaredBean first = beans.getFirst();
        List<String> classes = beans.stream()
                .map(bean -> bean.type().getName())
                .distinct()
                .sorted()
                .toList();
        return new DeclaredReader(
                first, new Reader(first.toString(), classes, child, stream, entities, required, impliesHistory));
    }
}
