using System.Text;

namespace Store.Fuzz;

/// <summary>
/// Passes untrusted bytes to one of the store's parsers, and passes the result to the code that consumes it.
/// </summary>
abstract class Parser
{
    /// <summary>Returns the valid inputs that the fuzzer mutates.</summary>
    public abstract IEnumerable<byte[]> Seeds();

    /// <summary>
    /// Parses one input. Implementations catch only the exceptions that the parser documents. Any other exception is
    /// reported as a bug.
    /// </summary>
    public abstract void Run(byte[] input);

    /// <summary>
    /// The dictionary tokens that the fuzzer inserts into inputs. Coverage counters alone do not reveal which values
    /// the parser compares its input with.
    /// </summary>
    public virtual IEnumerable<string> Tokens => [];

    /// <summary>
    /// Returns the maximum number of bytes that parsing one input may allocate, including short-lived objects.
    /// </summary>
    public virtual long MaxAllocatedBytes(int inputBytes) => (4 << 20) + 1024L * inputBytes;

    protected static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    protected static string Text(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    /// <summary>Reports a finding if an expected property of the result does not hold.</summary>
    protected static void Require(bool condition, string property)
    {
        if (!condition)
            throw new InvalidOperationException($"property violated: {property}");
    }
}
