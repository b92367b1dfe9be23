package dev.muster.runtime.http;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Validates the head that Netty has decoded, and converts it. Throws {@link Refusal} to refuse its request. */
final class HeadParser {
    private static final Pattern ABSOLUTE_FORM = Pattern.compile("(?i)https?://([^/?@]+)(/.*)");

    private HeadParser() {}

    static RequestHead parse(HttpRequest head, @Nullable InetAddress address, List<X509Certificate> certificates) {
        requireUnambiguous(head);
        String target = toOriginForm(head);
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        head.headers()
                .iteratorAsString()
                .forEachRemaining(header -> headers.computeIfAbsent(header.getKey(), name -> new ArrayList<>(1))
                        .add(header.getValue()));
        int question = target.indexOf('?');
        return new RequestHead(
                head.method().name(),
                question < 0 ? target : target.substring(0, question),
                question < 0 ? "" : target.substring(question + 1),
                headers,
                address,
                certificates);
    }

    /** Refuses a request that a proxy might delimit or route differently (RFC 9112, sections 3.2 and 6.3). */
    private static void requireUnambiguous(HttpRequest head) {
        HttpHeaders headers = head.headers();
        boolean isHttp11 = head.protocolVersion().equals(HttpVersion.HTTP_1_1);
        List<String> encodings = headers.getAll(HttpHeaderNames.TRANSFER_ENCODING);
        int hosts = headers.getAll(HttpHeaderNames.HOST).size();
        if (!isHttp11 && !head.protocolVersion().equals(HttpVersion.HTTP_1_0)) {
            throw Refusal.malformed("This server supports only HTTP/1.1 and HTTP/1.0.");
        } else if (hosts > 1 || (isHttp11 && hosts == 0)) {
            throw Refusal.malformed("A request must have exactly one Host header.");
        } else if (!encodings.isEmpty()
                && !(isHttp11 && encodings.size() == 1 && encodings.get(0).equalsIgnoreCase("chunked"))) {
            throw Refusal.malformed("The only supported Transfer-Encoding is chunked, in HTTP/1.1.");
        } else if (headers.contains(HttpHeaderNames.SEC_WEBSOCKET_KEY1)) { // Netty would assume a body of 8 bytes.
            throw Refusal.malformed("This server does not support WebSocket.");
        }
    }

    /** Returns the path and query in ASCII. The authority of an absolute URL replaces the Host header. */
    private static String toOriginForm(HttpRequest head) {
        // Netty has made a character of each byte, and curl sends UTF-8 without escapes.
        String target = Utf8.escapeNonAscii(head.uri().getBytes(StandardCharsets.ISO_8859_1));
        for (int index = 0; index < target.length(); index++) {
            char next = target.charAt(index);
            if (next <= ' ' || next == 0x7f || next == '#') {
                throw Refusal.malformed("Control characters and # must be percent-encoded in the path and the query.");
            }
        }
        if (target.startsWith("/")) {
            return target;
        }
        Matcher absolute = ABSOLUTE_FORM.matcher(target);
        if (!absolute.matches()) {
            throw Refusal.malformed("The request target must be a path or an http(s) URL with a path.");
        }
        head.headers().set(HttpHeaderNames.HOST, absolute.group(1));
        return absolute.group(2);
    }
}
