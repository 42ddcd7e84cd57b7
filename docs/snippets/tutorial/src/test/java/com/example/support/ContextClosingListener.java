// SPDX-License-Identifier: Apache-2.0
package com.example.support;

import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/**
 * Closes each test class's Spring context, so that the classes can share a JVM in any order. A cached context starts
 * threads, which the leak check of a later class would report. {@code ShopTest} cannot use {@code @DirtiesContext},
 * because the tutorial shows the whole file.
 */
public final class ContextClosingListener implements TestExecutionListener {

    @Override
    public void afterTestClass(TestContext test) {
        test.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
    }
}
