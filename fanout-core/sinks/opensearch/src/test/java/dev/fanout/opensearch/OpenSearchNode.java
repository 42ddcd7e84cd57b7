// SPDX-License-Identifier: Apache-2.0
package dev.fanout.opensearch;

import java.io.IOException;
import java.io.OutputStream;
import org.codelibs.opensearch.runner.OpenSearchRunner;

/** Runs one OpenSearch node on loopback until standard input closes. Arguments: directory and HTTP port. */
final class OpenSearchNode {

    private OpenSearchNode() {}

    public static void main(String[] arguments) throws IOException {
        OpenSearchRunner runner = new OpenSearchRunner();
        runner.setMaxHttpPort(-1); // disables the runner's search for a free port
        runner.onBuild((number, settings) -> settings.put("network.host", "127.0.0.1")
                .put("http.port", arguments[1])
                .putList("node.roles", "cluster_manager", "data", "ingest")
                .put("path.repo", arguments[0])
                .put("transport.port", "0")
                .put("discovery.type", "single-node")
                .put("http.max_content_length", "2mb")
                .put("indices.breaker.total.use_real_memory", false)
                .put("cluster.routing.allocation.disk.threshold_enabled", false));
        runner.build(OpenSearchRunner.newConfigs()
                .basePath(arguments[0])
                .numOfNode(1)
                .moduleTypes("org.opensearch.transport.Netty4ModulePlugin,"
                        + "org.opensearch.index.reindex.ReindexModulePlugin,"
                        + "org.opensearch.ingest.common.IngestCommonModulePlugin")
                .disableESLogger());
        runner.ensureYellow();
        System.out.println("node is ready");
        System.in.transferTo(OutputStream.nullOutputStream());
        Runtime.getRuntime().halt(0);
    }
}
