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
    private final Connection connection;
    private boolean isPaused;

    RequestDecoder(Connection connection, int maxHeadBytes) {
        super(new HttpDecoderConfig().setMaxInitialLineLength(maxHeadBytes).setMaxHeaderSize(maxHeadBytes));
        this.connection = connection;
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
                    decodePart(context, input, output);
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
        connection.onInput(input.readerIndex() - start, output.isEmpty() ? input.readableBytes() : 0);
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
