// SPDX-License-Identifier: Apache-2.0
package dev.fanout.postgres.tests.kit;

import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import javax.net.SocketFactory;

/** A {@code socketFactory} for the driver that loses every cancel request, as some proxies do. */
public final class CancelDroppingSockets extends SocketFactory {

    private static final int CANCEL_REQUEST_CODE = 80877102;

    @Override
    public Socket createSocket() {
        return new Socket() {
            @Override
            public OutputStream getOutputStream() throws IOException {
                return new FilterOutputStream(super.getOutputStream()) {
                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        if (length >= 16 && ByteBuffer.wrap(bytes).getInt(offset + 4) == CANCEL_REQUEST_CODE) {
                            throw new SocketException("the cancel request was dropped");
                        }
                        out.write(bytes, offset, length);
                    }
                };
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }
}
