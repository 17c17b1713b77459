using Microsoft.IdentityModel.Tokens;

namespace Store.Api.Tokens;

/// <summary>A JWT key and its signing method, such as RS256. This class is thread-safe.</summary>
/// <remarks>
/// The library's signature providers do not support EdDSA, and they reject the short HMAC secrets and RSA keys that
/// etcd accepts. This class therefore supplies its own signing and verification functions.
/// </remarks>
public sealed class TokenKey : SecurityKey
{
    readonly Func<byte[], byte[]>? sign;
    readonly Func<byte[], byte[], bool> verify;

    /// <summary>Creates a key from its signing and verification functions.</summary>
    /// <param name="sign">The signing function, or <c>null</c> if no private key is available.</param>
    /// <param name="verify">The verification function, which receives the signed data and the signature.</param>
    public TokenKey(string method, Func<byte[], byte[]>? sign, Func<byte[], byte[], bool> verify)
    {
        Method = method;
        this.sign = sign;
        this.verify = verify;
        CryptoProviderFactory = new ProviderFactory(this);
    }

    public string Method { get; }

    /// <summary>
    /// Whether a private key is available. Without a private key, a member can verify tokens from other members but
    /// cannot issue tokens.
    /// </summary>
    public bool CanSign => sign is not null;

    /// <summary>Always zero, because only the library's built-in providers use the key size.</summary>
    public override int KeySize => 0;

    public byte[] Sign(byte[] data) => sign!(data);

    sealed class ProviderFactory(TokenKey owner) : CryptoProviderFactory
    {
        public override bool IsSupportedAlgorithm(string algorithm, SecurityKey key) => algorithm == owner.Method;

        public override SignatureProvider CreateForSigning(SecurityKey key, string algorithm) => new Provider(owner);

        public override SignatureProvider CreateForVerifying(SecurityKey key, string algorithm) => new Provider(owner);
    }

    sealed class Provider(TokenKey key) : SignatureProvider(key, key.Method)
    {
        public override byte[] Sign(byte[] input) => key.Sign(input);

        public override bool Sign(ReadOnlySpan<byte> data, Span<byte> destination, out int bytesWritten)
        {
            var signature = key.Sign(data.ToArray());
            bytesWritten = signature.Length;
            return signature.AsSpan().TryCopyTo(destination);
        }

        public override bool Verify(byte[] input, byte[] signature) => key.verify(input, signature);

        public override bool Verify(
            byte[] input,
            int inputOffset,
            int inputLength,
            byte[] signature,
            int signatureOffset,
            int signatureLength
        ) =>
            Verify(
                input.AsSpan(inputOffset, inputLength).ToArray(),
                signature.AsSpan(signatureOffset, signatureLength).ToArray()
            );

        protected override void Dispose(bool disposing) { }
    }
}
