package dev.muster.runtime.web;

import dev.muster.membership.wire.InvalidInputException;
import dev.muster.runtime.http.Utf8;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * An HTTP response that a {@link Handler} returns. Create one with {@link #text}, {@link #json}, {@link #noContent},
 * {@link #problem} or {@link #of}, and add headers with {@link #with}.
 *
 * @param status the HTTP status, 200 to 599
 * @param contentType the media type of the body
 * @param body the body; the array is not copied and must not be modified afterward
 * @param headers additional headers by name
 */
@SuppressWarnings("ArrayRecordComponent") // responses are sent, never compared
public record WebResponse(int status, String contentType, byte[] body, Map<String, String> headers) {
    private static final String CONTENT_TYPE = "Content-Type";

    /** A token of RFC 9110, section 5.6.2. */
    private static final Pattern HEADER_NAME = Pattern.compile("[!#$%&'*+.^_`|~0-9A-Za-z-]+");

    /**
     * Validates the status, and validates and copies the headers as {@link #with} describes.
     *
     * @throws IllegalArgumentException if the status is out of range or a header is invalid
     */
    public WebResponse {
        if (status < 200 || status > 599) {
            throw new IllegalArgumentException("status must be between 200 and 599, was " + status);
        }
        Objects.requireNonNull(body, "body");
        Map<String, String> checked = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        checked.put(CONTENT_TYPE, encodeHeaderValue(CONTENT_TYPE, contentType));
        headers.forEach((name, value) -> checked.put(requireValidHeaderName(name), encodeHeaderValue(name, value)));
        contentType = Objects.requireNonNull(checked.remove(CONTENT_TYPE));
        headers = Collections.unmodifiableMap(checked);
    }

    /**
     * Returns a response with status 200 and the media type {@code application/json}.
     *
     * @param document serialized JSON, which is sent without validation
     */
    public static WebResponse json(String document) {
        return of(200, "application/json", document);
    }

    /** Returns a response with status 200 and a plain-text body in UTF-8. */
    public static WebResponse text(String text) {
        return of(200, "text/plain; charset=utf-8", text);
    }

    /** Returns a response with status 204 and no body. */
    public static WebResponse noContent() {
        return new WebResponse(204, "text/plain", new byte[0], Map.of());
    }

    /**
     * Returns a response with the given status and media type, whose body is encoded as UTF-8.
     *
     * @throws IllegalArgumentException if the status is not between 200 and 599
     */
    public static WebResponse of(int status, String contentType, String body) {
        return new WebResponse(status, contentType, body.getBytes(StandardCharsets.UTF_8), Map.of());
    }

    /**
     * Returns an error response whose body is an RFC 9457 problem document.
     *
     * @param status the HTTP status, from which the document's title is derived
     * @param detail a human-readable explanation
     */
    public static WebResponse problem(int status, String detail) {
        String document = Json.writeObject(json -> {
            json.writeNumberField("status", status);
            json.writeStringField("title", reasonPhrase(status));
            json.writeStringField("detail", detail);
        });
        return of(status, "application/problem+json", document);
    }

    /**
     * Returns a copy with the header set. It replaces a header of the same name, in any case; {@code Content-Type}
     * replaces {@link #contentType}. The server sets {@code Content-Length} and {@code Date} itself.
     *
     * <p>HTTP headers cannot carry characters beyond Latin-1. A value that has one is sent as percent-encoded UTF-8,
     * the form that {@code filename*} expects. In {@code Location} and {@code Content-Location}, all but ASCII is.
     *
     * @throws IllegalArgumentException if the name is not a valid header name or is {@code Transfer-Encoding}, or if
     *     the value contains a control character such as a line break
     */
    public WebResponse with(String name, String value) {
        Map<String, String> newHeaders = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        newHeaders.putAll(headers);
        newHeaders.put(name, value);
        return new WebResponse(status, contentType, body, newHeaders);
    }

    private static String requireValidHeaderName(String name) {
        if (!HEADER_NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "a header name must consist of ASCII letters, digits and dashes, was " + Json.quote(name));
        }
        if (name.equalsIgnoreCase("Transfer-Encoding")) {
            throw new IllegalArgumentException("Transfer-Encoding must not be set, because the server frames the body");
        }
        return name;
    }

    /** Some servers write only the low byte of each character, so U+010D U+010A would become a line break. */
    private static String encodeHeaderValue(String name, String value) {
        if (value.chars().anyMatch(next -> (next < ' ' && next != '\t') || next == 0x7F)) {
            throw new InvalidInputException("the header " + name + " must not contain control characters");
        }
        boolean isUrl = name.equalsIgnoreCase("Location") || name.equalsIgnoreCase("Content-Location");
        return !isUrl && value.chars().allMatch(next -> next <= 0xFF)
                ? value
                : Utf8.escapeNonAscii(value.getBytes(StandardCharsets.UTF_8));
    }

    private static String reasonPhrase(int status) {
        return switch (status) {
            case 400 -> "Bad Request";
            case 401 -> "Unauthorized";
            case 403 -> "Forbidden";
            case 404 -> "Not Found";
            case 405 -> "Method Not Allowed";
            case 408 -> "Request Timeout";
            case 409 -> "Conflict";
            case 413 -> "Content Too Large";
            case 431 -> "Request Header Fields Too Large";
            case 503 -> "Service Unavailable";
            case 504 -> "Gateway Timeout";
            default -> status < 500 ? "Request Failed" : "Internal Server Error";
        };
    }
}
