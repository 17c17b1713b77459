using System.Security.Cryptography;
using System.Text;

namespace Store.Backup.Simulation;

/// <summary>
/// The contents of two key files: the file that the agents use and the file that is used for restores. The files are
/// identical unless a key pair is used.
/// </summary>
sealed record KeyFiles(byte[] AgentFile, byte[] OwnerFile)
{
    /// <summary>
    /// A 32-byte secret in the hexadecimal format that openssl prints. The value is varied enough not to be rejected as
    /// a weak key.
    /// </summary>
    public static readonly string Secret = string.Concat(Enumerable.Range(7, 32).Select(number => $"{number:x2}"));

    public static readonly KeyFiles Symmetric = new(Encoding.ASCII.GetBytes(Secret), Encoding.ASCII.GetBytes(Secret));

    /// <summary>
    /// A key pair with the same secret as <see cref="Symmetric"/>, so the owner can also read backups from before the
    /// public key was added.
    /// </summary>
    public static readonly KeyFiles Pair = CreatePair();

    public static KeyFiles CreatePair()
    {
        using var rsa = RSA.Create(2048);
        return new(
            Encoding.ASCII.GetBytes($"{Secret}\n{rsa.ExportSubjectPublicKeyInfoPem()}\n"),
            Encoding.ASCII.GetBytes($"{Secret}\n{rsa.ExportPkcs8PrivateKeyPem()}\n")
        );
    }
}
