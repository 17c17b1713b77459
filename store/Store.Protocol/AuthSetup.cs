namespace Store.Protocol;

/// <summary>How an administrator reaches a member that runs with --require-auth while authentication is off.</summary>
public static class AuthSetup
{
    /// <summary>The gRPC metadata key that carries the value of --auth-setup-password.</summary>
    public const string PasswordHeader = "auth-setup-password";
}
