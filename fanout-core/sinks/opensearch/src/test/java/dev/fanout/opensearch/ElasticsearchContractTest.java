// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import org.junit.jupiter.api.Tag;

@Tag("long")
class ElasticsearchContractTest extends OpenSearchContractTest {

    @Override
    TestServer server() {
        return TestServer.elasticsearch();
    }
}
