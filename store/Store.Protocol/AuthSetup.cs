namespace Store.Protocol;

/// <summary>Defines the gRPC metadata keys that extend etcd's authentication API.</summary>
public static class AuthSetup
{
    /// <summary>The gRPC metadata key that carries the value of --auth-setup-password.</summary>
    public const string PasswordHeader = "auth-setup-password";

    /// <summary>
    /// The gRPC trailer that is returned with a denied request. It contains the name of the built-in role that the
    /// request requires.
    /// </summary>
    public const string RequiredRoleTrailer = "required-role";
}
