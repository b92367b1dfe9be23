abstract class Context {
    Node node;
    Routes routes;
    Sessions sessions;
}

interface Sessions {
    Optional<String> findUser(String cookie);
}
