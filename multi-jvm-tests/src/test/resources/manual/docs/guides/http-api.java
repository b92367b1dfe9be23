abstract class Context {
    Api api;
    Sessions sessions;
}

interface Sessions {
    Optional<String> findUser(String authorization);
}

class Transfer extends Workflow<Transfer, Transfer.Plan> {
    record Plan(String from, String to, long cents) {}
}
