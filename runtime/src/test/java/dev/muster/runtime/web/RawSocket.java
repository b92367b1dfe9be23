package dev.muster.runtime.web;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A WebSocket client that does only what its test says, so it does not even answer pings. */
final class RawSocket implements AutoCloseable {
    final int status;

    private final Socket socket;
    private final DataInputStream in;

    RawSocket(URI address, String... headers) throws IOException {
        socket = new Socket(address.getHost(), address.getPort());
        socket.setSoTimeout(120_000);
        in = new DataInputStream(socket.getInputStream());
        write(("GET " + address.getPath() + " HTTP/1.1\r\nHost: " + address.getAuthority()
                        + "\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                        + "Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
                        + Stream.of(headers).map(header -> header + "\r\n").collect(Collectors.joining()) + "\r\n")
                .getBytes(UTF_8));
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            head.append((char) in.readUnsignedByte());
        }
        status = Integer.parseInt(head.substring(9, 12));
    }

    void send(String message) throws IOException {
        sendFrame(0x81, message);
    }

    /** Sends a frame whose first byte is given, with a mask of zeros. */
    void sendFrame(int first, String payload) throws IOException {
        byte[] bytes = payload.getBytes(UTF_8);
        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        DataOutputStream out = new DataOutputStream(frame);
        out.write(first);
        out.write(0x80 | Math.min(126, bytes.length));
        if (bytes.length >= 126) {
            out.writeShort(bytes.length);
        }
        out.writeInt(0);
        out.write(bytes);
        write(frame.toByteArray());
    }

    void write(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    /** Returns the next message other than a heartbeat, or "closed" with the status, which is 0 if none was sent. */
    String receive() throws IOException {
        for (int first = in.read(); first >= 0; first = in.read()) {
            int length = in.readUnsignedByte();
            byte[] payload = in.readNBytes(length == 126 ? in.readUnsignedShort() : length);
            String text = new String(payload, UTF_8);
            if (first == 0x88) {
                return "closed " + ByteBuffer.wrap(payload).getShort();
            } else if (first == 0x82 && !text.equals("0 P\n")) {
                return text;
            }
        }
        return "closed 0";
    }

    /** Sends a request, and returns the status and the body of its response. */
    String call(String message) throws IOException {
        send(message);
        String head = receive();
        StringBuilder response =
                new StringBuilder(head.lines().skip(1).findFirst().orElse(head) + " ");
        for (String part = receive(); part.matches("(?s)\\d+ D\n.*"); part = receive()) {
            response.append(part.substring(part.indexOf('\n') + 1));
        }
        return response.toString();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
