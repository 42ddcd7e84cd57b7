// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.events;

class ExistingEventsAtCommitTest extends ExistingEventsTest {

    @Override
    String publishMode() {
        return "at-commit";
    }
}
