package dev.muster.runtime.api;

/**
 * An HTTP request that a server has read completely, for {@link ApiHandler#handle}.
 *
 * @param method the HTTP method, in upper case
 * @param rawPath the path, still percent-encoded, without any prefix under which the server has mounted the API
 * @param rawQuery the query string, still percent-encoded and without the {@code ?}; empty if there is none
 * @param caller the sender, with the request headers
 * @param body the body; the array is not copied and must not be modified afterward
 */
@SuppressWarnings("ArrayRecordComponent") // Requests are handled, never compared.
public record ApiRequest(String method, String rawPath, String rawQuery, Caller caller, byte[] body) {}
