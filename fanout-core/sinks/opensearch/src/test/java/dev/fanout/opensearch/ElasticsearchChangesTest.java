// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import org.junit.jupiter.api.Tag;

@Tag("long")
class ElasticsearchChangesTest extends OpenSearchChangesTest {

    @Override
    TestServer server() {
        return TestServer.elasticsearch();
    }
}
