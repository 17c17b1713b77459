using k8s.Models;
using Operator.Core.Auth;

namespace Operator.Controller.Members;

/// <summary>The passwords of a cluster, as read from its Secrets.</summary>
/// <param name="Root">The root password Secret, or <c>null</c> if the spec does not reference one.</param>
sealed record AuthSecrets(RootSecret? Root, string? RootPassword, LoginSecret Operator, LoginSecret Agents)
{
    /// <summary>
    /// The Secrets that were created for this StoreCluster, including those whose owner reference was removed.
    /// </summary>
    public IEnumerable<V1Secret> Owned => new[] { Operator.Secret, Agents.Secret }.OfType<V1Secret>();

    /// <summary>Omits the passwords, so that they are never logged.</summary>
    public override string ToString() => $"{Root?.Version}, {Operator}, {Agents}";
}

/// <summary>The Secret of a <see cref="SystemUser"/>.</summary>
/// <param name="Uid">The UID of the Secret, or <c>null</c> if it does not exist.</param>
/// <param name="ReadError">The error from reading the Secret, or <c>null</c> if it was read or does not exist.</param>
sealed record LoginSecret(string? Uid, string? Password, string? ReadError)
{
    public V1Secret? Secret { get; init; }

    /// <summary>
    /// Compares the credentials. The comparison ignores <see cref="Secret"/>, because each reconcile reads a new
    /// instance of that object.
    /// </summary>
    public bool Equals(LoginSecret? other) =>
        other is not null && (Uid, Password, ReadError) == (other.Uid, other.Password, other.ReadError);

    public override int GetHashCode() => HashCode.Combine(Uid, Password, ReadError);

    /// <inheritdoc cref="AuthSecrets.ToString"/>
    public override string ToString() => Uid ?? "";
}
