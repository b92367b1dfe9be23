abstract class Context {
    Presence room;
    Users users;

    abstract void send(String json, Map<String, String> names);
}

interface Users {
    CompletionStage<Map<String, String>> namesOf(Set<String> keys);
}
