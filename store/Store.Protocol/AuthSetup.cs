namespace Store.Protocol;

/// <summary>gRPC metadata of authentication that etcd does not have.</summary>
public static class AuthSetup
{
    /// <summary>The gRPC metadata key that carries the value of --auth-setup-password.</summary>
    public const string PasswordHeader = "auth-setup-password";

    /// <summary>The gRPC trailer of a denied call that names the built-in role that the caller lacks.</summary>
    public const string RequiredRoleTrailer = "required-role";
}
