using Amazon.Runtime;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Tests assuming an AWS IAM role with a pod's ServiceAccount token, without access keys in a Secret.
/// </summary>
public sealed class WebIdentityTests
{
    const string Response = """
        <AssumeRoleWithWebIdentityResponse xmlns="https://sts.amazonaws.com/doc/2011-06-15/">
          <AssumeRoleWithWebIdentityResult>
            <Credentials>
              <AccessKeyId>ASIAKEY</AccessKeyId><SecretAccessKey>secret</SecretAccessKey>
              <SessionToken>session</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>
            </Credentials>
          </AssumeRoleWithWebIdentityResult>
          <ResponseMetadata><RequestId>1</RequestId></ResponseMetadata>
        </AssumeRoleWithWebIdentityResponse>
        """;

    [Fact]
    public async Task The_mounted_token_is_exchanged_for_credentials()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var requestBody = "";
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        await using var service = builder.Build();
        service.Run(async http =>
        {
            requestBody = await new StreamReader(http.Request.Body).ReadToEndAsync(cancellationToken);
            http.Response.ContentType = "text/xml";
            await http.Response.WriteAsync(Response, cancellationToken);
        });
        await service.StartAsync(cancellationToken);
        var file = Path.GetTempFileName();
        await File.WriteAllTextAsync(file, "the-token\n", cancellationToken);
        var variables = new Dictionary<string, string>
        {
            ["AWS_ROLE_ARN"] = "arn:aws:iam::1:role/backups",
            ["AWS_WEB_IDENTITY_TOKEN_FILE"] = file,
            ["AWS_ENDPOINT_URL_STS"] = service.Urls.First(),
        };
        AWSCredentials identity = WebIdentityCredentials.FromEnvironment(name => variables.GetValueOrDefault(name))!;
        var credentials = await identity.GetCredentialsAsync();
        File.Delete(file);
        Assert.Equal(
            ("ASIAKEY", "secret", "session"),
            (credentials.AccessKey, credentials.SecretKey, credentials.Token)
        );
        Assert.Contains("WebIdentityToken=the-token", requestBody, StringComparison.Ordinal);
        Assert.Null(WebIdentityCredentials.FromEnvironment(_ => null));
    }
}
