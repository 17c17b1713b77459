using System.Text;

namespace Testing.Load;

/// <summary>Generates keys and values with sizes that are typical for Kubernetes.</summary>
public static class Keys
{
    public const int KeyBytes = 64;
    public const int ValueBytes = 512;

    /// <summary>Returns a 64-byte key that ends with the zero-padded number, such as /registry/put/000...017.</summary>
    public static byte[] Create(string family, int number)
    {
        var prefix = $"/registry/{family}/";
        return Encoding.ASCII.GetBytes(
            prefix
                + number
                    .ToString(System.Globalization.CultureInfo.InvariantCulture)
                    .PadLeft(KeyBytes - prefix.Length, '0')
        );
    }

    public static byte[][] CreateMany(string family, int count) =>
        [.. Enumerable.Range(0, count).Select(n => Create(family, n))];

    /// <summary>
    /// Returns random bytes, so that compression cannot make a server look faster than it would be with real values.
    /// </summary>
    public static byte[] Value(Random random, int length = ValueBytes)
    {
        var value = new byte[length];
        random.NextBytes(value);
        return value;
    }
}
