using System.Text;

namespace Store.Fuzz;

/// <summary>Passes untrusted bytes to one parser of the store, and its result to the code that relies on it.</summary>
abstract class Parser
{
    /// <summary>Valid inputs from which the mutations start.</summary>
    public abstract IEnumerable<byte[]> Seeds();

    /// <summary>Catches only the errors that the parser declares. Any exception that escapes is a finding.</summary>
    public abstract void Run(byte[] input);

    /// <summary>Tokens that mutations insert. The coverage counters do not reveal what a comparison expects.</summary>
    public virtual IEnumerable<string> Words => [];

    /// <summary>The total that one input may allocate, including garbage.</summary>
    public virtual long AllocatedBytesMax(int inputBytes) => (4 << 20) + 1024L * inputBytes;

    protected static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(text);

    protected static string Text(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    /// <summary>Reports a finding if a property of the result does not hold.</summary>
    protected static void Require(bool condition, string property)
    {
        if (!condition)
            throw new InvalidOperationException($"violated: {property}");
    }
}
