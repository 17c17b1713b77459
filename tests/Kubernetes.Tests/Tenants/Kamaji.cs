using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using k8s;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Replays the calls that Kamaji makes for one control plane, using only what the sample DataStore references. Kamaji
/// names both the user and the role after the schema.
/// </summary>
sealed class Kamaji(GrpcChannel root, string endpoint, string ca, string caKey, string schema) : IDisposable
{
    readonly Auth.AuthClient auth = new(root);

    /// <summary>The channel of the DataStore's client certificate.</summary>
    public GrpcChannel Root => root;

    public string Endpoint => endpoint;

    public string[] ApiServerFlags => [$"--etcd-prefix=/{schema}", "--etcd-compaction-interval=0"];

    public ByteString Prefix => ByteString.CopyFromUtf8($"/{schema}/");

    public ByteString PrefixEnd => ByteString.CopyFromUtf8($"/{schema}0");

    static CallOptions Options => new(deadline: DateTime.UtcNow.AddSeconds(30));

    public static async Task<Kamaji> ConnectAsync(string schema)
    {
        var path = Path.Combine(Repository.Root, "operator/integrations/kamaji-datastore.yaml");
        var sample = KubernetesYaml.Deserialize<Dictionary<object, object>>(await File.ReadAllTextAsync(path));
        var endpoint = $"https://{((List<object>)At(sample, "spec.endpoints")).Single()}";
        var ca = await ContentAsync("certificateAuthority.certificate");
        var root = await ServiceAddress.ConnectAsync(
            endpoint,
            ca,
            await ContentAsync("clientCertificate.certificate"),
            await ContentAsync("clientCertificate.privateKey")
        );
        return new(root, endpoint, ca, await ContentAsync("certificateAuthority.privateKey"), schema);

        async Task<string> ContentAsync(string field)
        {
            string Reference(string part) => (string)At(sample, $"spec.tlsConfig.{field}.secretReference.{part}");
            var secret = await TenantClusterFixture.ReadSecretAsync(Reference("namespace"), Reference("name"));
            return secret[Reference("keyPath")];
        }

        static object At(object node, string path) =>
            path.Split('.').Aggregate(node, (parent, key) => ((Dictionary<object, object>)parent)[key]);
    }

    public async Task SetUpAsync()
    {
        Assert.True((await auth.AuthStatusAsync(new(), Options)).Enabled);
        await AssertMissingAsync("user", auth.UserGetAsync(new() { Name = schema }, Options));
        await auth.UserAddAsync(
            new()
            {
                Name = schema,
                Password = $"{Guid.NewGuid()}",
                Options = new() { NoPassword = true },
            },
            Options
        );
        await AssertMissingAsync("role", auth.RoleGetAsync(new() { Role = schema }, Options));
        await auth.RoleAddAsync(new() { Name = schema }, Options);
        var permission = new Permission
        {
            PermType = Permission.Types.Type.Readwrite,
            Key = Prefix,
            RangeEnd = PrefixEnd,
        };
        await auth.RoleGrantPermissionAsync(new() { Name = schema, Perm = permission }, Options);
        await auth.UserGrantRoleAsync(new() { User = schema, Role = schema }, Options);
        await AssertGrantedAsync();
    }

    /// <summary>Deletes the control plane's data. Kamaji deletes the role first, while the keys still exist.</summary>
    public async Task TearDownAsync()
    {
        await AssertGrantedAsync();
        await auth.RoleDeleteAsync(new() { Role = schema }, Options);
        await new KV.KVClient(root).DeleteRangeAsync(new() { Key = Prefix, RangeEnd = PrefixEnd }, Options);
        await auth.UserGetAsync(new() { Name = schema }, Options);
        await auth.UserDeleteAsync(new() { Name = schema }, Options);
    }

    /// <summary>
    /// Signs the API server's certificate with the CA's key. Like Kamaji's, it has an RSA key, no subject alternative
    /// name, and a lifetime that exceeds the CA's.
    /// </summary>
    public (string CA, string Certificate, string Key) IssueCertificate()
    {
        using var issuer = X509Certificate2.CreateFromPem(ca, caKey);
        using var signer = issuer.GetECDsaPrivateKey()!;
        using var key = RSA.Create(2048);
        var request = new CertificateRequest(
            $"CN={schema}, O=system:masters",
            key,
            HashAlgorithmName.SHA256,
            RSASignaturePadding.Pkcs1
        );
        OidCollection purposes = [new("1.3.6.1.5.5.7.3.2"), new("1.3.6.1.5.5.7.3.1"), new("1.3.6.1.5.5.7.3.3")];
        request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension(purposes, critical: false));
        request.CertificateExtensions.Add(
            new X509KeyUsageExtension(X509KeyUsageFlags.DigitalSignature, critical: true)
        );
        var now = DateTimeOffset.UtcNow;
        using var signed = request.Create(
            issuer.SubjectName,
            X509SignatureGenerator.CreateForECDsa(signer),
            now,
            now.AddYears(10),
            RandomNumberGenerator.GetBytes(8)
        );
        return (ca, signed.ExportCertificatePem(), key.ExportRSAPrivateKeyPem());
    }

    public void Dispose() => root.Dispose();

    async Task AssertGrantedAsync()
    {
        await auth.RoleGetAsync(new() { Role = schema }, Options);
        Assert.Contains(schema, (await auth.UserGetAsync(new() { Name = schema }, Options)).Roles);
    }

    static async Task AssertMissingAsync<T>(string kind, AsyncUnaryCall<T> call) =>
        Assert.Equal(
            $"etcdserver: {kind} name not found",
            (await Assert.ThrowsAsync<RpcException>(() => call.ResponseAsync)).Status.Detail
        );
}
