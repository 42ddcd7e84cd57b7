// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import org.junit.jupiter.api.Tag;

@Tag("long")
class ElasticsearchStartingShardsTest extends OpenSearchStartingShardsTest {

    @Override
    TestServer server() {
        return TestServer.elasticsearch();
    }
}
