abstract class Context {
    EntityRef<Account> account;
}
