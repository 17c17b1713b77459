using Microsoft.IdentityModel.Tokens;

namespace Store.Api.Tokens;

/// <summary>A JWT key and its signing method, such as RS256. Thread-safe.</summary>
/// <remarks>The library's own signature providers lack EdDSA, and reject the short HMAC secrets and RSA keys that etcd
/// accepts. So the library calls these functions instead.</remarks>
public sealed class TokenKey : SecurityKey
{
    readonly Func<byte[], byte[]>? sign;
    readonly Func<byte[], byte[], bool> verify;

    /// <param name="sign">Null without a private key.</param>
    /// <param name="verify">Takes the signed data and the signature.</param>
    public TokenKey(string method, Func<byte[], byte[]>? sign, Func<byte[], byte[], bool> verify)
    {
        (Method, this.sign, this.verify) = (method, sign, verify);
        CryptoProviderFactory = new ProviderFactory(this);
    }

    public string Method { get; }

    /// <summary>Without a private key, a member verifies the tokens of other members but issues none.</summary>
    public bool CanSign => sign is not null;

    /// <summary>Only the library's own providers read it.</summary>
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
