using System.Text;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Auth;

/// <summary>
/// The state of the Secret that contains the root password. The password itself is kept only in the controller, because
/// no planning decision depends on it.
/// </summary>
/// <param name="Version">An identifier of the Secret's content, or <c>null</c> if the Secret is unusable.</param>
/// <param name="Reason">The reason why the Secret is unusable; empty if it is usable.</param>
/// <param name="Message">A description of the problem and how to fix it.</param>
public sealed record RootSecret(string? Version, Reason Reason = default, string Message = "")
{
    public static (RootSecret Root, string? Password) Read(
        SecretKeyReference reference,
        string @namespace,
        V1Secret? secret
    )
    {
        (RootSecret, string?) Unusable(Reason reason, string message) => (new(null, reason, message), null);
        if (secret is null)
            return Unusable(
                AuthReasons.RootSecretMissing,
                $"Secret {reference.Name} does not exist; create it with any root password in key {reference.Key}:"
                    + $" kubectl create secret generic {reference.Name} -n {@namespace}"
                    + $" --from-literal={reference.Key}=..."
            );
        if (secret.Data is null || !secret.Data.TryGetValue(reference.Key, out var bytes))
            return Unusable(
                AuthReasons.RootSecretKeyMissing,
                $"Secret {reference.Name} has no key {reference.Key}; add it, or set spec.auth.rootSecretRef.key to an"
                    + $" existing key"
            );
        if (Decode(bytes) is not { Length: > 0 } password)
            return Unusable(
                AuthReasons.RootPasswordUnusable,
                $"key {reference.Key} of Secret {reference.Name} is empty, or contains a line break or another"
                    + $" non-printable character; recreate the Secret with --from-literal"
            );
        return (new($"{reference.Name}/{reference.Key}@{secret.Metadata.ResourceVersion}"), password);
    }

    public static RootSecret Unreadable(SecretKeyReference reference, string @namespace, string error) =>
        new(
            null,
            AuthReasons.RootSecretUnreadable,
            $"the operator cannot read Secret {reference.Name}; add {@namespace} to the chart's rbac.secretNamespaces,"
                + $" or bind the ClusterRole store-operator-secrets to the operator's ServiceAccount in that namespace:"
                + $" {error}"
        );

    /// <summary>
    /// Decodes a password, or returns <c>null</c> if it is not a single line of text. A Secret that is created from a
    /// file often includes a trailing newline by accident, and the resulting authentication failures would be hard to
    /// diagnose.
    /// </summary>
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
