using System.Globalization;
using System.Text;

namespace Benchmarks;

/// <summary>Defines the names and sizes of the simulated pods. There are ten pods per simulated node.</summary>
static class Pods
{
    /// <summary>The number of namespaces. Each namespace has its own watch.</summary>
    public const int Namespaces = 10_000;

    /// <summary>The number of pods that exist for the whole run.</summary>
    public const int InitialCount = 20_000;

    public const int ValueBytes = 2_048;

    public const string Prefix = "/registry/pods/";

    public static byte[] KeyOf(int number) =>
        Encoding.ASCII.GetBytes(
            string.Create(CultureInfo.InvariantCulture, $"{NamespaceOf(number % Namespaces)}pod-{number:D8}")
        );

    /// <summary>Returns the key prefix that a watch on one namespace uses, including the trailing slash.</summary>
    public static string NamespaceOf(int number) =>
        string.Create(CultureInfo.InvariantCulture, $"{Prefix}namespace-{number:D4}/");

    /// <summary>Returns the range end for a prefix that ends with a slash.</summary>
    public static string EndOf(string prefix) => prefix[..^1] + (char)(prefix[^1] + 1);
}
