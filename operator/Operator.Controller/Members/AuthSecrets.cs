using k8s.Models;
using Operator.Core.Auth;

namespace Operator.Controller.Members;

/// <summary>The passwords of a cluster, as its Secrets hold them.</summary>
/// <param name="Root">Null when the spec names none.</param>
sealed record AuthSecrets(RootSecret? Root, string? RootPassword, LoginSecret Operator, LoginSecret Agents)
{
    /// <summary>Those that were made for this StoreCluster, whether or not they have lost their owner.</summary>
    public IEnumerable<V1Secret> Own => new[] { Operator.Secret, Agents.Secret }.OfType<V1Secret>();

    /// <summary>Passwords go into no log.</summary>
    public override string ToString() => $"{Root?.Version}, {Operator}, {Agents}";
}

/// <summary>The Secret of an <see cref="SystemUser"/>.</summary>
/// <param name="Uid">Null when it does not exist.</param>
/// <param name="Unread">Why it could not be read; null when it was, or does not exist.</param>
sealed record LoginSecret(string? Uid, string? Password, string? Unread)
{
    public V1Secret? Secret { get; init; }

    /// <summary>Whether the same can be tried with both: each pass reads an object of its own.</summary>
    public bool Equals(LoginSecret? other) =>
        other is not null && (Uid, Password, Unread) == (other.Uid, other.Password, other.Unread);

    public override int GetHashCode() => HashCode.Combine(Uid, Password, Unread);

    /// <inheritdoc cref="AuthSecrets.ToString"/>
    public override string ToString() => Uid ?? "";
}
