package dev.muster.client;

import com.fasterxml.jackson.databind.JsonNode;
import dev.muster.entityapi.schema.ValueShape;
import java.net.http.HttpHeaders;
import java.util.Collections;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * What the headers of a response show about its sender. A gateway can answer with status 200 and JSON of its own, so
 * the less the headers prove, the more closely the body has to match the reply type.
 */
enum ResponseOrigin {
    /** The response has the {@code Muster-Response} header. */
    NODE,
    /** The response has only the two standard headers of a node. A gateway has removed the mark, or has added these. */
    STANDARD_HEADERS,
    /** A gateway has created the response, or has removed the node's headers. */
    UNMARKED;

    static ResponseOrigin of(HttpHeaders headers) {
        if (headers.firstValue("Muster-Response").isPresent()) {
            return NODE;
        }
        return headers.allValues("Cache-Control").contains("no-store")
                        && headers.allValues("X-Content-Type-Options").contains("nosniff")
                ? STANDARD_HEADERS
                : UNMARKED;
    }

    /** Returns whether a response is recognizably the entity's reply. */
    static boolean isReply(Exchange.Response response, Target target) {
        if (response.status() == 204) {
            // A gateway may have removed the mark, but a node sends this status only for a Void reply or a run.
            return response.origin() == NODE
                    || (response.origin() == STANDARD_HEADERS
                            && (target.json().replyShape() == ValueShape.Scalar.VOID || target.runsWorkflow()));
        }
        return response.isJson() && (response.origin() == NODE || matchesReplyType(response, target));
    }

    private static boolean matchesReplyType(Exchange.Response response, Target target) {
        if (target.json().replyShape() == ValueShape.Scalar.VOID) {
            return false;
        }
        JsonNode document = Failure.parseJson(response.body());
        boolean isMarked = response.origin() == STANDARD_HEADERS;
        if (isMarked && document.isNull()) {
            return true;
        }
        try {
            Object reply = target.readReply(response.body());
            if (reply instanceof Map<?, ?>) { // Its type does not restrict the names.
                return isMarked;
            }
            // Decoding proves little, because it ignores unknown components and fills in missing ones.
            Set<String> expected = propertyNames(Failure.parseJson(target.json().writeReply(reply)));
            Set<String> found = propertyNames(document);
            return expected.equals(found) || (isMarked && !Collections.disjoint(expected, found));
        } catch (RuntimeException | Error mismatch) { // The constructor of a reply is user code.
            return false;
        }
    }

    private static Set<String> propertyNames(JsonNode document) {
        Set<String> names = new HashSet<>();
        document.fieldNames().forEachRemaining(names::add);
        return names;
    }
}
