package dev.muster.runtime.api.server;

import dev.muster.runtime.api.ApiProblem;
import dev.muster.runtime.api.ApiRequest;
import dev.muster.runtime.api.Caller;
import dev.muster.runtime.memory.RequestBodies;
import dev.muster.runtime.web.Utf8;
import dev.muster.sharding.foundation.json.ProblemType;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A request whose head has arrived, and the part of its body so far. Throws {@link ApiProblem} to refuse it. */
final class IncomingRequest {
    private static final byte[] NO_BODY = new byte[0];
    private static final Pattern ABSOLUTE_FORM = Pattern.compile("(?i)https?://([^/?@]+)(/.*)");

    private final HttpRequest head;
    private final String target;
    private final int maxBodyBytes;
    private final RequestBodies.Charge memory;

    private byte[] body = NO_BODY;
    private int length;

    IncomingRequest(HttpRequest head, int maxBodyBytes, RequestBodies.Charge memory) {
        requireUnambiguous(head);
        this.head = head;
        this.target = toOriginForm(head);
        this.memory = memory;
        long declared = HttpUtil.getContentLength(head, -1L);
        if (declared > maxBodyBytes) {
            throw tooLarge(maxBodyBytes);
        }
        this.maxBodyBytes = declared < 0 ? maxBodyBytes : (int) declared;
    }

    /** Refuses what the decoder could not parse. Its message is not passed on, because it quotes the input. */
    static void requireDecoded(HttpObject part) {
        Throwable failure = part.decoderResult().cause();
        if (failure instanceof TooLongFrameException) {
            throw new ApiProblem(
                    ProblemType.HEADERS_TOO_LARGE,
                    "The request line may have at most " + RequestDecoder.MAX_REQUEST_LINE_BYTES
                            + " bytes, and the headers " + RequestDecoder.MAX_HEADER_BYTES + ".");
        } else if (failure != null) {
            throw malformed("The request is not valid HTTP/1.1.");
        }
    }

    /** Refuses a request that a proxy might delimit or route differently (RFC 9112, sections 3.2 and 6.3). */
    private static void requireUnambiguous(HttpRequest head) {
        HttpHeaders headers = head.headers();
        boolean isHttp11 = head.protocolVersion().equals(HttpVersion.HTTP_1_1);
        List<String> encodings = headers.getAll(HttpHeaderNames.TRANSFER_ENCODING);
        int hosts = headers.getAll(HttpHeaderNames.HOST).size();
        if (!isHttp11 && !head.protocolVersion().equals(HttpVersion.HTTP_1_0)) {
            throw malformed("This server supports only HTTP/1.1 and HTTP/1.0.");
        } else if (hosts > 1 || (isHttp11 && hosts == 0)) {
            throw malformed("A request must have exactly one Host header.");
        } else if (!encodings.isEmpty()
                && !(isHttp11 && encodings.size() == 1 && encodings.get(0).equalsIgnoreCase("chunked"))) {
            throw malformed("The only supported Transfer-Encoding is chunked, in HTTP/1.1.");
        } else if (headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY1)) { // Netty would assume a body of 8 bytes.
            throw malformed("This server does not support WebSocket.");
        }
    }

    /** Returns the path and query in ASCII. The authority of an absolute URL replaces the Host header. */
    private static String toOriginForm(HttpRequest head) {
        // Netty has made a character of each byte, and curl sends UTF-8 without escapes.
        String target = Utf8.escapeNonAscii(head.uri().getBytes(StandardCharsets.ISO_8859_1));
        for (int index = 0; index < target.length(); index++) {
            char next = target.charAt(index);
            if (next <= ' ' || next == 0x7f || next == '#') {
                throw malformed("Control characters and # must be percent-encoded in the path and the query.");
            }
        }
        if (target.startsWith("/")) {
            return target;
        }
        Matcher absolute = ABSOLUTE_FORM.matcher(target);
        if (!absolute.matches()) {
            throw malformed("The request target must be a path or an http(s) URL with a path.");
        }
        head.headers().set(HttpHeaderNames.HOST, absolute.group(1));
        return absolute.group(2);
    }

    /** Copies the next part of the body. Memory grows with what has arrived, not with what was announced. */
    void append(ByteBuf content) {
        int count = content.readableBytes();
        int needed = length + count;
        if (needed > maxBodyBytes) {
            throw tooLarge(maxBodyBytes);
        } else if (needed > body.length) {
            int capacity = Math.min(maxBodyBytes, Math.max(needed, 2 * body.length));
            if (!memory.tryResize(capacity)) {
                throw ApiProblem.noRoomForBody();
            }
            body = Arrays.copyOf(body, capacity);
        }
        content.readBytes(body, length, count);
        length = needed;
    }

    /** Returns the complete request. HEAD becomes GET, and the connection then omits the body of the response. */
    ApiRequest toApiRequest(@Nullable InetAddress address, List<X509Certificate> certificates) {
        Map<String, List<String>> headers = new HashMap<>();
        head.headers()
                .iteratorAsString()
                .forEachRemaining(header -> headers.computeIfAbsent(header.getKey(), name -> new ArrayList<>(1))
                        .add(header.getValue()));
        int question = target.indexOf('?');
        return new ApiRequest(
                head.method().equals(HttpMethod.HEAD) ? "GET" : head.method().name(),
                question < 0 ? target : target.substring(0, question),
                question < 0 ? "" : target.substring(question + 1),
                Caller.of(address, headers).withCertificates(certificates),
                length == body.length ? body : Arrays.copyOf(body, length));
    }

    /** Returns the body's memory to the budget. */
    void release() {
        memory.close();
    }

    private static ApiProblem tooLarge(int maxBodyBytes) {
        return new ApiProblem(ProblemType.BODY_TOO_LARGE, "A body may have at most " + maxBodyBytes + " bytes.");
    }

    private static ApiProblem malformed(String detail) {
        return new ApiProblem(ProblemType.INVALID_REQUEST, detail);
    }
}
