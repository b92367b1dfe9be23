package dev.muster.entityapi.json;

/**
 * An estimate of the heap that a JSON request needs, made in one pass without parsing it. It assumes the costlier Java
 * type for each value, such as a boxed number, and a map for an object.
 *
 * @param tokens an upper bound on the number of values and property names
 * @param parsingBytes what is needed only while the request is being decoded
 * @param decodedBytes the size of the decoded request
 */
public record JsonCost(int tokens, long parsingBytes, long decodedBytes) {
    /** The text as characters, the strings without their escapes, and the encoding that is decoded and measured. */
    private static final int PARSING_BYTES_PER_BYTE = 5;

    /** The entry, name and value of each property of the objects that are being converted. */
    private static final int PARSING_BYTES_PER_OPEN_PROPERTY = 200;

    private static final int BYTES_PER_VALUE = 24;
    private static final int BYTES_PER_STRING = 32;
    private static final int BYTES_PER_CONTAINER = 48;

    /** Accepts any bytes. The estimate also covers the part of malformed JSON that is parsed before the error. */
    public static JsonCost of(byte[] json) {
        int[] propertiesByDepth = new int[JsonCodec.MAX_REQUEST_DEPTH + 1];
        int depth = 0;
        int tokens = 1;
        int openProperties = 0;
        int maxOpenProperties = 0;
        long objectBytes = 0;
        boolean isInString = false;
        boolean isEscaped = false;
        boolean isAscii = true;
        for (byte next : json) {
            if (isInString) {
                isAscii &= next >= 0 && !(isEscaped && next == 'u');
                isInString = isEscaped || next != '"';
                isEscaped = !isEscaped && next == '\\';
            } else if (next == '"') {
                isInString = true;
                objectBytes += BYTES_PER_STRING;
            } else if (next == ',') {
                tokens++;
            } else if (next == ':') {
                tokens++;
                propertiesByDepth[depth]++;
                maxOpenProperties = Math.max(maxOpenProperties, ++openProperties);
            } else if (next == '[' || next == '{') {
                tokens++;
                objectBytes += BYTES_PER_CONTAINER;
                depth = Math.min(JsonCodec.MAX_REQUEST_DEPTH, depth + 1);
            } else if (next == ']' || next == '}') {
                openProperties -= propertiesByDepth[depth];
                propertiesByDepth[depth] = 0;
                depth = Math.max(0, depth - 1);
            }
        }
        // One character beyond Latin-1 doubles the size of its whole string.
        long textBytes = isAscii ? json.length : 2L * json.length;
        return new JsonCost(
                tokens,
                PARSING_BYTES_PER_BYTE * textBytes
                        + (long) JsonTree.BYTES_PER_TOKEN * tokens
                        + (long) PARSING_BYTES_PER_OPEN_PROPERTY * maxOpenProperties,
                textBytes + objectBytes + (long) BYTES_PER_VALUE * tokens);
    }
}
