package dev.muster.runtime.api.server;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMessage;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes one request at a time. While its connection is busy, it leaves pipelined requests undecoded and stops
 * reading, so they wait in the socket's buffer. It keeps reading until such bytes arrive, in order to notice a
 * disconnect.
 */
final class RequestDecoder extends HttpRequestDecoder {
    /** Fits an id of 1 KiB in percent escapes, and a watched query of more than 4 KiB. */
    static final int MAX_REQUEST_LINE_BYTES = 16 << 10;

    static final int MAX_HEADER_BYTES = 16 << 10;

    private final Connection connection;
    private boolean isPaused;
    private @Nullable ChunkSizeGuard chunks;

    RequestDecoder(Connection connection) {
        super(new HttpDecoderConfig()
                .setMaxInitialLineLength(MAX_REQUEST_LINE_BYTES)
                .setMaxHeaderSize(MAX_HEADER_BYTES));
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
            }
            case WATCHING, CLOSING -> input.skipBytes(input.readableBytes());
        }
    }

    private void decodePart(ChannelHandlerContext context, ByteBuf input, List<Object> output) throws Exception {
        int start = input.readerIndex();
        super.decode(context, input, output);
        if (chunks != null && input.forEachByte(start, input.readerIndex() - start, chunks) >= 0) {
            HttpContent invalid = new DefaultLastHttpContent();
            invalid.setDecoderResult(DecoderResult.failure(new IllegalArgumentException("ambiguous chunk size")));
            context.fireChannelRead(invalid); // Overtakes the output, which the connection then discards.
        }
        for (int index = 0; index < output.size(); index++) {
            Object part = output.get(index);
            if (part instanceof LastHttpContent) {
                chunks = null;
            } else if (part instanceof HttpMessage head && HttpUtil.isTransferEncodingChunked(head)) {
                chunks = new ChunkSizeGuard();
            }
        }
    }

    @Override
    public void channelReadComplete(ChannelHandlerContext context) throws Exception {
        if (!isPaused) { // The superclass would read on, because the last bytes have not produced a message.
            super.channelReadComplete(context);
        }
    }

    /** Netty would ignore the length, but a proxy in front of the node may have ignored the encoding instead. */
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
