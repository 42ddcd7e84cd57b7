// SPDX-License-Identifier: Apache-2.0
package dev.fanout.spring.boot.append;

class CommittedAppendsAtCommitTest extends CommittedAppendsTest {

    @Override
    String[] properties() {
        return new String[] {"fanout.publish=at-commit"};
    }

    @Override
    void publishNow(String id) {
        append(id);
    }
}
