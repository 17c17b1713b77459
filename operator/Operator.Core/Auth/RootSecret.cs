using System.Text;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Auth;

/// <summary>What the Secret with root's password is good for. The password itself is the shell's: no decision depends
/// on it.</summary>
/// <param name="Version">Names this content; null when it cannot be used.</param>
/// <param name="Reason">Why not, in one word; empty when it can.</param>
/// <param name="Message">Why not, and what to do.</param>
public sealed record RootSecret(string? Version, Reason Reason = default, string Message = "")
{
    public static (RootSecret Root, string? Password) Read(
        SecretKeyReference wanted,
        string @namespace,
        V1Secret? secret
    )
    {
        (RootSecret, string?) Unusable(Reason reason, string message) => (new(null, reason, message), null);
        if (secret is null)
            return Unusable(
                AuthReasons.RootSecretMissing,
                $"Secret {wanted.Name} does not exist; make it with root's password under the key {wanted.Key}:"
                    + $" kubectl create secret generic {wanted.Name} -n {@namespace} --from-literal={wanted.Key}=..."
            );
        if (secret.Data is null || !secret.Data.TryGetValue(wanted.Key, out var bytes))
            return Unusable(
                AuthReasons.RootSecretKeyMissing,
                $"Secret {wanted.Name} has no key {wanted.Key}; add it, or name another in spec.auth.rootSecretRef.key"
            );
        if (Decode(bytes) is not { Length: > 0 } password)
            return Unusable(
                AuthReasons.RootPasswordUnusable,
                $"the key {wanted.Key} of Secret {wanted.Name} is empty, or holds a line break or another"
                    + " character that cannot be typed; make the Secret with --from-literal"
            );
        return (new($"{wanted.Name}/{wanted.Key}@{secret.Metadata.ResourceVersion}"), password);
    }

    public static RootSecret Unreadable(SecretKeyReference wanted, string @namespace, string error) =>
        new(
            null,
            AuthReasons.RootSecretUnreadable,
            $"the operator cannot read Secret {wanted.Name}; add {@namespace} to the chart's rbac.secretNamespaces, or"
                + $" bind the ClusterRole store-operator-secrets to the operator's ServiceAccount there: {error}"
        );

    /// <summary>Null for what is no text of one line: a file's last line break is in a password by accident, and nobody
    /// could tell why it is refused.</summary>
    static string? Decode(byte[] bytes)
    {
        try
        {
            var text = new UTF8Encoding(false, throwOnInvalidBytes: true).GetString(bytes);
            return text.Any(char.IsControl) ? null : text;
        }
        catch (ArgumentException)
        {
            return null;
        }
    }
}
