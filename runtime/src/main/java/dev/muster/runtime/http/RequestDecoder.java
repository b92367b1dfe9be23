package dev.muster.runtime.http;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequestDecoder;
import java.util.List;

/**
 * Decodes one request at a time. While its connection is busy, it leaves pipelined requests undecoded and stops
 * reading, so they wait in the socket's buffer. It keeps reading until such bytes arrive, in order to notice a
 * disconnect.
 */
final class RequestDecoder extends HttpRequestDecoder {
    /** A parsed header has its text in a buffer and in a string, and objects in two maps. */
    private static final int COST_PER_BYTE = 2;

    private static final int COST_PER_LINE = 256;

    private final Connection connection;
    private boolean isPaused;

    /** The memory of the request's head, or 0 until that is complete. */
    private long headCost;

    /** The memory of the lines that have not yet become a message: a head, a chunk's size, or trailers. */
    private long pendingCost;

    RequestDecoder(Connection connection, ServerSettings settings) {
        super(configFor(settings));
        this.connection = connection;
    }

    private static HttpDecoderConfig configFor(ServerSettings settings) {
        HttpDecoderConfig config = new HttpDecoderConfig()
                .setMaxInitialLineLength(settings.maxHeadBytes())
                .setMaxHeaderSize(settings.maxHeadBytes());
        try {
            return settings.acceptsBareLineFeeds() ? config.setStrictLineParsing(false) : config;
        } catch (NoSuchMethodError olderNetty) { // The application manages a version that is always lenient.
            return config;
        }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf input, List<Object> output) throws Exception {
        switch (connection.state()) {
            case IDLE -> {
                byte first = input.getByte(input.readerIndex());
                if (first == '\r' || first == '\n') {
                    input.skipBytes(1); // Some clients end a body with a line break (RFC 9112, section 2.2).
                } else {
                    connection.beginRequest();
                    headCost = 0;
                    pendingCost = 0;
                    if (first <= ' ') { // Lenient parsing would skip it, and wait for a request.
                        connection.refuse(Refusal.malformed("The request is not valid HTTP/1.1."));
                    } else {
                        decodePart(context, input, output);
                    }
                }
            }
            case READING -> decodePart(context, input, output);
            case HANDLING, WRITING -> {
                isPaused = true;
                context.channel().config().setAutoRead(false);
                connection.onInputHidden();
            }
            case STREAMING, CLOSING -> input.skipBytes(input.readableBytes());
        }
    }

    private void decodePart(ChannelHandlerContext context, ByteBuf input, List<Object> output) throws Exception {
        int start = input.readerIndex();
        super.decode(context, input, output);
        if (headCost > 0 && !output.isEmpty()) {
            pendingCost = 0;
            return;
        }
        for (int index = start; index < input.readerIndex(); index++) {
            pendingCost += input.getByte(index) == '\n' ? COST_PER_LINE : COST_PER_BYTE;
        }
        connection.onHeadGrown(headCost + pendingCost + (output.isEmpty() ? input.readableBytes() : 0));
        if (!output.isEmpty()) {
            headCost = pendingCost;
            pendingCost = 0;
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        if (!isPaused) { // The superclass would read on, because the last bytes have not produced a message.
            super.channelReadComplete(context);
        }
    }

    /** Netty may ignore the length, but a proxy in front of the node may have ignored the encoding instead. */
    @Override
    protected void handleTransferEncodingChunkedWithContentLength(HttpMessage message) {
        throw new IllegalArgumentException("both Content-Length and Transfer-Encoding are present");
    }

    /** Decodes the bytes that arrived while the connection was busy, and then reads on. */
    void resume(ChannelHandlerContext context) {
        if (isPaused) {
            context.executor().execute(() -> {
                isPaused = false;
                try {
                    channelRead(context, Unpooled.EMPTY_BUFFER);
                    discardSomeReadBytes();
                } catch (Exception e) {
                    context.fireExceptionCaught(e);
                }
                context.channel().config().setAutoRead(!isPaused);
            });
        }
    }
}
