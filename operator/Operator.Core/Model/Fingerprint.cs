using System.Text;
using k8s;

namespace Operator.Core.Model;

/// <summary>
/// Computes 64-bit FNV-1a hashes to detect changes in content that the operator generates. The hash is not
/// cryptographically secure.
/// </summary>
public static class Fingerprint
{
    public static string Of(string text)
    {
        var hash = 14695981039346656037UL;
        foreach (var octet in Encoding.UTF8.GetBytes(text))
            hash = (hash ^ octet) * 1099511628211UL;
        return hash.ToString("x16");
    }

    /// <summary>
    /// Returns the fingerprint of an object's JSON serialization. The result depends on the insertion order of map
    /// entries.
    /// </summary>
    public static string Of<T>(T value)
        where T : notnull => Of(KubernetesJson.Serialize(value));
}
