// SPDX-License-Identifier: Apache-2.0
package dev.fanout.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;

/**
 * Asks one client for its password in PostgreSQL's protocol, and refuses the login with a message that quotes it. The
 * embedded server trusts every login, so it cannot show which password a client sends.
 */
final class RefusingServer implements AutoCloseable {

    private final ServerSocket listener = new ServerSocket(0, 1, InetAddress.getByAddress(new byte[] {127, 0, 0, 1}));
    private final FutureTask<String> password = new FutureTask<>(this::refuse);

    RefusingServer() throws IOException {
        new Thread(password).start();
    }

    String url(String login) {
        return "postgres://" + login + "@127.0.0.1:" + listener.getLocalPort()
                + "/shop?sslmode=disable&gssencmode=disable&connect_timeout=30";
    }

    Future<String> password() {
        return password;
    }

    private String refuse() throws IOException {
        try (Socket socket = listener.accept()) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            DataOutputStream out = new DataOutputStream(socket.getOutputStream());
            in.skipNBytes(in.readInt() - 4);
            out.write(new byte[] {'R', 0, 0, 0, 8, 0, 0, 0, 3});
            in.skipNBytes(1);
            String received = new String(in.readNBytes(in.readInt() - 4), UTF_8).replace("\0", "");
            byte[] error = ("SFATAL\0C28P01\0Mthe login with " + received + " failed\0\0").getBytes(UTF_8);
            out.write('E');
            out.writeInt(error.length + 4);
            out.write(error);
            return received;
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
