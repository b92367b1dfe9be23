package dev.muster.ctl;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.util.Set;

/**
 * The result of one attempt to send a request to the HTTP API.
 *
 * @param text the reply if the exit code is {@code OK}, and otherwise what went wrong
 * @param isTransient whether the same request may succeed if it is sent again
 */
record ApiAttempt(CtlExitCode exitCode, String text, boolean isTransient) {
    private static final String PROBLEM_PREFIX = "urn:muster:problem:";
    private static final Set<String> TRANSIENT_PROBLEMS =
            Set.of("overloaded", "request-timeout", "timeout", "unavailable", "write-failed");

    /**
     * The status does not identify these. The application chooses that of a rejection, and the others are
     * {@code not-applied} only for a query.
     */
    private static final Set<String> ENTITY_PROBLEMS =
            Set.of("rejected", "entity-failed", "unserializable", "key-expired");

    private static final Set<String> KNOWN_OUTCOMES = Set.of("not-applied", "applied");

    /** The status with which nginx reports a request that it abandoned after forwarding it. */
    private static final int CLIENT_CLOSED_REQUEST = 499;

    static ApiAttempt ofResponse(String baseUrl, int status, String contentType, boolean hasNodeHeaders, byte[] body) {
        JsonNode document = Http.parseJson(body);
        boolean isSuccess = status == 204 || (status == 200 && contentType.startsWith("application/json"));
        // A gateway may remove the node's headers, but its own page is never a bare number or boolean.
        if (isSuccess && (hasNodeHeaders || document.isNumber() || document.isBoolean())) {
            return new ApiAttempt(CtlExitCode.OK, new String(body, StandardCharsets.UTF_8), false);
        }
        // A document with another status is one that a gateway has fetched from a node as its error page.
        boolean hasOwnStatus = document.path("status").asInt(status) == status;
        if (hasOwnStatus && document.path("type").asText().startsWith(PROBLEM_PREFIX)) {
            return ofProblem(status, document);
        } else if (hasOwnStatus && hasNodeHeaders && CtlResponse.isUnknownRoute(document)) {
            return new ApiAttempt(
                    CtlExitCode.UNAVAILABLE,
                    describeForeign(baseUrl, status)
                            + "check that --api-url names the API, and not the operator's port",
                    false);
        }
        return ofForeignResponse(baseUrl, status);
    }

    /** Relies on the document's {@code outcome}, so that the problem types of later releases are classified safely. */
    private static ApiAttempt ofProblem(int status, JsonNode problem) {
        String name = problem.path("type").asText().substring(PROBLEM_PREFIX.length());
        CtlExitCode exitCode = !KNOWN_OUTCOMES.contains(problem.path("outcome").asText())
                ? CtlExitCode.OUTCOME_UNKNOWN
                : ENTITY_PROBLEMS.contains(name)
                        ? CtlExitCode.FAILURE
                        : switch (status) {
                            case 409, 422 -> CtlExitCode.FAILURE;
                            case 400, 404, 413, 415, 431 -> CtlExitCode.USAGE_ERROR;
                            case 401, 403 -> CtlExitCode.ACCESS_DENIED;
                            default -> CtlExitCode.UNAVAILABLE;
                        };
        String code = problem.hasNonNull("code") ? " (" + problem.path("code").asText() + ")" : "";
        return new ApiAttempt(
                exitCode, name + code + ": " + problem.path("detail").asText(), TRANSIENT_PROBLEMS.contains(name));
    }

    /** A proxy may serve its own page, with any status, after it has forwarded the request. */
    private static ApiAttempt ofForeignResponse(String baseUrl, int status) {
        String advice = status == 401 || status == 403
                ? "pass credentials with --api-token-file or --header"
                : "check --api-url and any proxy";
        return new ApiAttempt(
                CtlExitCode.OUTCOME_UNKNOWN,
                describeForeign(baseUrl, status) + advice,
                status == 408 || status == 429 || status >= CLIENT_CLOSED_REQUEST);
    }

    private static String describeForeign(String baseUrl, int status) {
        return baseUrl + " returned HTTP " + status + ", but not from Muster's HTTP API; ";
    }

    /** Returns whether the entity itself answered, which also settles the outcome of earlier attempts with the key. */
    boolean isFromEntity() {
        return exitCode == CtlExitCode.OK || exitCode == CtlExitCode.FAILURE;
    }
}
