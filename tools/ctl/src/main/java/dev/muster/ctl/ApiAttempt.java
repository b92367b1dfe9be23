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
     * The statuses with which a gateway refuses a request instead of forwarding it. Others can follow a request that
     * has run: 303 points to its result, and a gateway may send 408 when it stops waiting for the node.
     */
    private static final Set<Integer> GATEWAY_REFUSALS =
            Set.of(301, 302, 307, 308, 400, 404, 405, 407, 413, 414, 415, 429, 431);

    /** The status with which nginx reports a request that it abandoned after forwarding it. */
    private static final int CLIENT_CLOSED_REQUEST = 499;

    static ApiAttempt ofResponse(String baseUrl, int status, String contentType, byte[] body) {
        if (status == 204 || (status == 200 && contentType.startsWith("application/json"))) {
            return new ApiAttempt(CtlExitCode.OK, new String(body, StandardCharsets.UTF_8), false);
        }
        JsonNode problem = Http.parseJson(body);
        return problem.path("type").asText().startsWith(PROBLEM_PREFIX)
                ? ofProblem(status, problem)
                : ofForeignResponse(baseUrl, status);
    }

    /** Relies on the document's {@code outcome}, so that the problem types of later releases are classified safely. */
    private static ApiAttempt ofProblem(int status, JsonNode problem) {
        String name = problem.path("type").asText().substring(PROBLEM_PREFIX.length());
        CtlExitCode exitCode = !problem.path("outcome").asText().equals("not-applied")
                ? CtlExitCode.OUTCOME_UNKNOWN
                : switch (status) {
                    case 409, 422 -> CtlExitCode.FAILURE;
                    case 400, 404, 413, 415, 431 -> CtlExitCode.USAGE_ERROR;
                    case 401, 403 -> CtlExitCode.ACCESS_DENIED;
                    default -> CtlExitCode.UNAVAILABLE;
                };
        return new ApiAttempt(
                exitCode, name + ": " + problem.path("detail").asText(), TRANSIENT_PROBLEMS.contains(name));
    }

    /** A proxy that fails, or that replaces the response with its own page, may have forwarded the request. */
    private static ApiAttempt ofForeignResponse(String baseUrl, int status) {
        String summary = baseUrl + " returned HTTP " + status + ", but not from Muster's HTTP API; ";
        if (status == 401 || status == 403) {
            return new ApiAttempt(
                    CtlExitCode.ACCESS_DENIED, summary + "pass credentials with --api-token-file or --header", false);
        } else if (GATEWAY_REFUSALS.contains(status)) {
            return new ApiAttempt(
                    CtlExitCode.UNAVAILABLE,
                    summary + "check that --api-url names the API, and not the operator's port or a redirect",
                    status == 429);
        }
        return new ApiAttempt(
                CtlExitCode.OUTCOME_UNKNOWN,
                summary + "check --api-url and any proxy",
                status == 408 || status >= CLIENT_CLOSED_REQUEST);
    }

    /** Returns whether the entity itself answered, which also settles the outcome of earlier attempts with the key. */
    boolean isFromEntity() {
        return exitCode == CtlExitCode.OK || exitCode == CtlExitCode.FAILURE;
    }
}
