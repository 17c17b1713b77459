using System.Globalization;
using System.Text;

namespace Benchmarks;

/// <summary>Names and sizes of the pods: as many as nodes of ten pods each would have.</summary>
static class Pods
{
    /// <summary>Each has a watch.</summary>
    public const int Namespaces = 10_000;

    /// <summary>Those that are there from the start and stay.</summary>
    public const int Standing = 20_000;

    public const int ValueBytes = 2_048;

    public const string Prefix = "/registry/pods/";

    public static byte[] KeyOf(int number) =>
        Encoding.ASCII.GetBytes(
            string.Create(CultureInfo.InvariantCulture, $"{NamespaceOf(number % Namespaces)}pod-{number:D8}")
        );

    /// <summary>With the slash at its end, as a watch of one namespace asks for it.</summary>
    public static string NamespaceOf(int number) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}namespace-{number:D4}/");

    /// <summary>The first key behind all that begin with the prefix, which ends with a slash.</summary>
    public static string EndOf(string prefix) => prefix[..^1] + (char)(prefix[^1] + 1);
}
