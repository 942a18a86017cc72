"""The messages and calls of proto/. Do not edit: generate_messages.py writes them."""

from ._protobuf import DEFAULT, Message, Method, Schema

_SCHEMA = Schema(
    "CiAKDWVyYWZ0cGIucHJvdG8SB2VyYWZ0cGJiBnByb3RvMwrOBAoMbWV0YXBiLnByb3RvEgZtZXRhcGIicwoFU3RvcmUS"
    "CgoCaWQYASABKAQSDwoHYWRkcmVzcxgCIAEoCRIhCgVzdGF0ZRgDIAEoDjISLm1ldGFwYi5TdG9yZVN0YXRlEhAKCGxv"
    "Y2F0aW9uGGQgASgJEhgKEGZvcm1hdF9sZXZlbF9tYXgYZSABKA0iMAoLUmVnaW9uRXBvY2gSEAoIY29uZl92ZXIYASAB"
    "KAQSDwoHdmVyc2lvbhgCIAEoBCKeAQoGUmVnaW9uEgoKAmlkGAEgASgEEhEKCXN0YXJ0X2tleRgCIAEoDBIPCgdlbmRf"
    "a2V5GAMgASgMEikKDHJlZ2lvbl9lcG9jaBgEIAEoCzITLm1ldGFwYi5SZWdpb25FcG9jaBIbCgVwZWVycxgFIAMoCzIM"
    "Lm1ldGFwYi5QZWVyEhwKBW1lcmdlGGQgASgLMg0ubWV0YXBiLk1lcmdlInoKBU1lcmdlEhwKBGxlZnQYASABKAsyDi5t"
    "ZXRhcGIuUmVnaW9uEh0KBXJpZ2h0GAIgASgLMg4ubWV0YXBiLlJlZ2lvbhIeCgZtZXJnZWQYAyABKAsyDi5tZXRhcGIu"
    "UmVnaW9uEhQKDGlzX2NvbW1pdHRlZBgEIAEoCCI4CgRQZWVyEgoKAmlkGAEgASgEEhAKCHN0b3JlX2lkGAIgASgEEhIK"
    "CmlzX2xlYXJuZXIYZCABKAgqMAoKU3RvcmVTdGF0ZRIGCgJVcBAAEgsKB09mZmxpbmUQARINCglUb21ic3RvbmUQAmIG"
    "cHJvdG8zCtYYChFzY2hlZHVsZXJwYi5wcm90bxILc2NoZWR1bGVycGIaDWVyYWZ0cGIucHJvdG8aDG1ldGFwYi5wcm90"
    "byIjCg1SZXF1ZXN0SGVhZGVyEhIKCmNsdXN0ZXJfaWQYASABKAQiRwoOUmVzcG9uc2VIZWFkZXISEgoKY2x1c3Rlcl9p"
    "ZBgBIAEoBBIhCgVlcnJvchgCIAEoCzISLnNjaGVkdWxlcnBiLkVycm9yIj4KBUVycm9yEiQKBHR5cGUYASABKA4yFi5z"
    "Y2hlZHVsZXJwYi5FcnJvclR5cGUSDwoHbWVzc2FnZRgCIAEoCSI/ChFHZXRNZW1iZXJzUmVxdWVzdBIqCgZoZWFkZXIY"
    "ASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyIrYBChJHZXRNZW1iZXJzUmVzcG9uc2USKwoGaGVhZGVyGAEg"
    "ASgLMhsuc2NoZWR1bGVycGIuUmVzcG9uc2VIZWFkZXISJAoHbWVtYmVycxgCIAMoCzITLnNjaGVkdWxlcnBiLk1lbWJl"
    "chIjCgZsZWFkZXIYAyABKAsyEy5zY2hlZHVsZXJwYi5NZW1iZXISKAoLZXRjZF9sZWFkZXIYBCABKAsyEy5zY2hlZHVs"
    "ZXJwYi5NZW1iZXIiagoGTWVtYmVyEgwKBG5hbWUYASABKAkSEQoJbWVtYmVyX2lkGAIgASgEEhEKCXBlZXJfdXJscxgD"
    "IAMoCRITCgtjbGllbnRfdXJscxgEIAMoCRIXCg9sZWFkZXJfcHJpb3JpdHkYBSABKAUiXgoKVHNvUmVxdWVzdBIqCgZo"
    "ZWFkZXIYASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyEg0KBWNvdW50GAIgASgNEhUKDWlzX2Zyb21fc3Rv"
    "cmUYZCABKAgihQEKC1Rzb1Jlc3BvbnNlEisKBmhlYWRlchgBIAEoCzIbLnNjaGVkdWxlcnBiLlJlc3BvbnNlSGVhZGVy"
    "Eg0KBWNvdW50GAIgASgNEikKCXRpbWVzdGFtcBgDIAEoCzIWLnNjaGVkdWxlcnBiLlRpbWVzdGFtcBIPCgd3YWl0X21z"
    "GGQgASgNIi4KCVRpbWVzdGFtcBIQCghwaHlzaWNhbBgBIAEoAxIPCgdsb2dpY2FsGAIgASgDImMKE0dldEFsbFN0b3Jl"
    "c1JlcXVlc3QSKgoGaGVhZGVyGAEgASgLMhouc2NoZWR1bGVycGIuUmVxdWVzdEhlYWRlchIgChhleGNsdWRlX3RvbWJz"
    "dG9uZV9zdG9yZXMYAiABKAgijgEKFEdldEFsbFN0b3Jlc1Jlc3BvbnNlEisKBmhlYWRlchgBIAEoCzIbLnNjaGVkdWxl"
    "cnBiLlJlc3BvbnNlSGVhZGVyEh0KBnN0b3JlcxgCIAMoCzINLm1ldGFwYi5TdG9yZRIqCghzdGF0dXNlcxhkIAMoCzIY"
    "LnNjaGVkdWxlcnBiLlN0b3JlU3RhdHVzInQKC1N0b3JlU3RhdHVzEiYKBXN0YXRzGAEgASgLMhcuc2NoZWR1bGVycGIu"
    "U3RvcmVTdGF0cxIWCg5zaWxlbnRfc2Vjb25kcxgCIAEoBBIUCgxsZWFkZXJfY291bnQYAyABKA0SDwoHaXNfZGVhZBgE"
    "IAEoCCJzChJTY2FuUmVnaW9uc1JlcXVlc3QSKgoGaGVhZGVyGAEgASgLMhouc2NoZWR1bGVycGIuUmVxdWVzdEhlYWRl"
    "chIRCglzdGFydF9rZXkYAiABKAwSDQoFbGltaXQYAyABKAUSDwoHZW5kX2tleRgEIAEoDCKCAQoTU2NhblJlZ2lvbnNS"
    "ZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchIfCgdyZWdpb25zGAIgAygL"
    "Mg4ubWV0YXBiLlJlZ2lvbhIdCgdsZWFkZXJzGAMgAygLMgwubWV0YXBiLlBlZXIi+wQKClN0b3JlU3RhdHMSEAoIc3Rv"
    "cmVfaWQYASABKAQSEAoIY2FwYWNpdHkYAiABKAQSEQoJYXZhaWxhYmxlGAMgASgEEhQKDHJlZ2lvbl9jb3VudBgEIAEo"
    "DRIaChJzZW5kaW5nX3NuYXBfY291bnQYBSABKA0SHAoUcmVjZWl2aW5nX3NuYXBfY291bnQYBiABKA0SEgoKc3RhcnRf"
    "dGltZRgHIAEoDRIbChNhcHBseWluZ19zbmFwX2NvdW50GAggASgNEg8KB2lzX2J1c3kYCSABKAgSEQoJdXNlZF9zaXpl"
    "GAogASgEEisKCGludGVydmFsGA8gASgLMhkuc2NoZWR1bGVycGIuVGltZUludGVydmFsEisKCmNwdV91c2FnZXMYECAD"
    "KAsyFy5zY2hlZHVsZXJwYi5SZWNvcmRQYWlyEi4KDXJlYWRfaW9fcmF0ZXMYESADKAsyFy5zY2hlZHVsZXJwYi5SZWNv"
    "cmRQYWlyEi8KDndyaXRlX2lvX3JhdGVzGBIgAygLMhcuc2NoZWR1bGVycGIuUmVjb3JkUGFpchItCgxvcF9sYXRlbmNp"
    "ZXMYEyADKAsyFy5zY2hlZHVsZXJwYi5SZWNvcmRQYWlyEhsKE3JlcXVlc3RzX3Blcl9zZWNvbmQYZCABKAQSFAoMcmVn"
    "aW9uX2J5dGVzGGUgASgEEhcKD3JlZ2lvbl9yZXF1ZXN0cxhmIAEoBBISCgppbmdlc3Rpb25zGGcgASgEEhcKD21pbGxp"
    "cHJvY2Vzc29ycxhoIAEoDRITCgt1dGlsaXphdGlvbhhpIAEoAhITCgtpc19zdG9wcGluZxhuIAEoCEoECAsQDyI+CgxU"
    "aW1lSW50ZXJ2YWwSFwoPc3RhcnRfdGltZXN0YW1wGAEgASgEEhUKDWVuZF90aW1lc3RhbXAYAiABKAQiKAoKUmVjb3Jk"
    "UGFpchILCgNrZXkYASABKAkSDQoFdmFsdWUYAiABKAQiYAoVR2V0R0NTYWZlUG9pbnRSZXF1ZXN0EioKBmhlYWRlchgB"
    "IAEoCzIaLnNjaGVkdWxlcnBiLlJlcXVlc3RIZWFkZXISGwoTd2FudHNfY2xvY2tfaGlzdG9yeRhkIAEoCCKLAQoWR2V0"
    "R0NTYWZlUG9pbnRSZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJwYi5SZXNwb25zZUhlYWRlchISCgpz"
    "YWZlX3BvaW50GAIgASgEEjAKDWNsb2NrX2hpc3RvcnkYZCABKAsyGS5zY2hlZHVsZXJwYi5DbG9ja0hpc3Rvcnki8AEK"
    "DENsb2NrSGlzdG9yeRIxCgdwZXJpb2RzGAEgAygLMiAuc2NoZWR1bGVycGIuQ2xvY2tIaXN0b3J5LlBlcmlvZBItCgVq"
    "dW1wcxgCIAMoCzIeLnNjaGVkdWxlcnBiLkNsb2NrSGlzdG9yeS5KdW1wGlYKBlBlcmlvZBIQCghmaXJzdF9tcxgBIAEo"
    "AxIPCgdsYXN0X21zGAIgASgDEhAKCGVycm9yX21zGAMgASgDEhcKD3N0ZWFkeV9zaW5jZV9tcxgEIAEoAxomCgRKdW1w"
    "Eg8KB2Zyb21fbXMYASABKAMSDQoFdG9fbXMYAiABKAMihAEKGFVwZGF0ZUdDU2FmZVBvaW50UmVxdWVzdBIqCgZoZWFk"
    "ZXIYASABKAsyGi5zY2hlZHVsZXJwYi5SZXF1ZXN0SGVhZGVyEhIKCnNhZmVfcG9pbnQYAiABKAQSKAoEaG9sZBhkIAEo"
    "CzIaLnNjaGVkdWxlcnBiLlNhZmVQb2ludEhvbGQiMQoNU2FmZVBvaW50SG9sZBIRCgl0aW1lc3RhbXAYASABKAQSDQoF"
    "dW50aWwYAiABKAQiYAoZVXBkYXRlR0NTYWZlUG9pbnRSZXNwb25zZRIrCgZoZWFkZXIYASABKAsyGy5zY2hlZHVsZXJw"
    "Yi5SZXNwb25zZUhlYWRlchIWCg5uZXdfc2FmZV9wb2ludBgCIAEoBCqVAQoJRXJyb3JUeXBlEgYKAk9LEAASCwoHVU5L"
    "Tk9XThABEhQKEE5PVF9CT09UU1RSQVBQRUQQAhITCg9TVE9SRV9UT01CU1RPTkUQAxIYChRBTFJFQURZX0JPT1RTVFJB"
    "UFBFRBAEEhgKFElOQ09NUEFUSUJMRV9WRVJTSU9OEAUSFAoQUkVHSU9OX05PVF9GT1VORBAGYgZwcm90bzMKpQgKDWVy"
    "cm9ycGIucHJvdG8SB2Vycm9ycGIaDG1ldGFwYi5wcm90byKYAwoFRXJyb3ISDwoHbWVzc2FnZRgBIAEoCRImCgpub3Rf"
    "bGVhZGVyGAIgASgLMhIuZXJyb3JwYi5Ob3RMZWFkZXISMQoQcmVnaW9uX25vdF9mb3VuZBgDIAEoCzIXLmVycm9ycGIu"
    "UmVnaW9uTm90Rm91bmQSMgoRa2V5X25vdF9pbl9yZWdpb24YBCABKAsyFy5lcnJvcnBiLktleU5vdEluUmVnaW9uEi8K"
    "D2Vwb2NoX25vdF9tYXRjaBgFIAEoCzIWLmVycm9ycGIuRXBvY2hOb3RNYXRjaBIsCg1zdGFsZV9jb21tYW5kGAcgASgL"
    "MhUuZXJyb3JwYi5TdGFsZUNvbW1hbmQSLwoPc3RvcmVfbm90X21hdGNoGAggASgLMhYuZXJyb3JwYi5TdG9yZU5vdE1h"
    "dGNoEi0KDnNlcnZlcl9pc19idXN5GGQgASgLMhUuZXJyb3JwYi5TZXJ2ZXJJc0J1c3kSKgoMZnJlc2hfdGlja2V0GGUg"
    "ASgLMhQuZXJyb3JwYi5Xcml0ZVRpY2tldEoECAYQByJUCglOb3RMZWFkZXISEQoJcmVnaW9uX2lkGAEgASgEEhwKBmxl"
    "YWRlchgCIAEoCzIMLm1ldGFwYi5QZWVyEhYKDmxlYWRlcl9hZGRyZXNzGGQgASgJIncKDVN0b3JlTm90TWF0Y2gSGAoQ"
    "cmVxdWVzdF9zdG9yZV9pZBgBIAEoBBIXCg9hY3R1YWxfc3RvcmVfaWQYAiABKAQSGAoQaXNfYWJvdXRfY2x1c3Rlchhk"
    "IAEoCBIZChFhY3R1YWxfY2x1c3Rlcl9pZBhlIAEoBCJ8CgtXcml0ZVRpY2tldBIOCgZpc3N1ZXIYASABKAQSEQoJaXNz"
    "dWVkX25zGAIgASgDEg0KBWZlbmNlGAMgASgEEhMKC2xpZmV0aW1lX25zGAQgASgDEhAKCHdyaXRlX2lkGAUgASgGEhQK"
    "DHJldHJ5X2FnZV9ucxgGIAEoAyIjCg5SZWdpb25Ob3RGb3VuZBIRCglyZWdpb25faWQYASABKAQiVAoOS2V5Tm90SW5S"
    "ZWdpb24SCwoDa2V5GAEgASgMEhEKCXJlZ2lvbl9pZBgCIAEoBBIRCglzdGFydF9rZXkYAyABKAwSDwoHZW5kX2tleRgE"
    "IAEoDCI4Cg1FcG9jaE5vdE1hdGNoEicKD2N1cnJlbnRfcmVnaW9ucxgBIAMoCzIOLm1ldGFwYi5SZWdpb24iDgoMU3Rh"
    "bGVDb21tYW5kIkgKDFNlcnZlcklzQnVzeRIOCgZyZWFzb24YASABKAkSFAoMaXNfZGlza19mdWxsGGQgASgIEhIKCmJh"
    "Y2tvZmZfbXMYZSABKA1iBnByb3RvMwqnKgoNa3ZycGNwYi5wcm90bxIHa3ZycGNwYhoNZXJyb3JwYi5wcm90bxoMbWV0"
    "YXBiLnByb3RvIr0CCgdDb250ZXh0EhEKCXJlZ2lvbl9pZBgBIAEoBBIpCgxyZWdpb25fZXBvY2gYAiABKAsyEy5tZXRh"
    "cGIuUmVnaW9uRXBvY2gSGgoEcGVlchgDIAEoCzIMLm1ldGFwYi5QZWVyEgwKBHRlcm0YBSABKAQSEgoKY2x1c3Rlcl9p"
    "ZBgjIAEoBBIYChBhc2tzX2Zvcl9jbHVzdGVyGGcgASgIEiQKBnRpY2tldBhoIAEoCzIULmVycm9ycGIuV3JpdGVUaWNr"
    "ZXQSIgoIcmF3X21vZGUYbiABKA4yEC5rdnJwY3BiLlJhd01vZGUSFAoMcGFzc2VkX2xvY2tzGGQgAygEEhIKCnRpbWVv"
    "dXRfbXMYZSABKA0SEQoJcXVldWVkX21zGGYgASgNEg8KB3JlYWRfdHMYbSABKARKBAgEEAUiSwoNUmF3R2V0UmVxdWVz"
    "dBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEoDBIKCgJjZhgDIAEoCSKKAQoOUmF3"
    "R2V0UmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRINCgV2"
    "YWx1ZRgDIAEoDBIRCglub3RfZm91bmQYBCABKAgSIQoHcmVmdXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVmdXNhbCJaCg1S"
    "YXdQdXRSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSCwoDa2V5GAIgASgMEg0KBXZhbHVl"
    "GAMgASgMEgoKAmNmGAQgASgJImgKDlJhd1B1dFJlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIu"
    "RXJyb3ISDQoFZXJyb3IYAiABKAkSIQoHcmVmdXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVmdXNhbCJOChBSYXdEZWxldGVS"
    "ZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSCwoDa2V5GAIgASgMEgoKAmNmGAMgASgJImsK"
    "EVJhd0RlbGV0ZVJlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISDQoFZXJyb3IYAiAB"
    "KAkSIQoHcmVmdXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVmdXNhbCKGAQoOUmF3U2NhblJlcXVlc3QSIQoHY29udGV4dBgB"
    "IAEoCzIQLmt2cnBjcGIuQ29udGV4dBIRCglzdGFydF9rZXkYAiABKAwSDQoFbGltaXQYAyABKA0SCgoCY2YYBCABKAkS"
    "EgoKcGFydGlhbF9vaxhkIAEoCBIPCgdlbmRfa2V5GGUgASgMIqcBCg9SYXdTY2FuUmVzcG9uc2USJAoMcmVnaW9uX2Vy"
    "cm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRIcCgNrdnMYAyADKAsyDy5rdnJwY3BiLkt2UGFp"
    "chIMCgRtb3JlGGQgASgIEhAKCG5leHRfa2V5GGUgASgMEiEKB3JlZnVzYWwYbiABKA4yEC5rdnJwY3BiLlJlZnVzYWwi"
    "RgoGS3ZQYWlyEiAKBWVycm9yGAEgASgLMhEua3ZycGNwYi5LZXlFcnJvchILCgNrZXkYAiABKAwSDQoFdmFsdWUYAyAB"
    "KAwiTQoKR2V0UmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEoDBIPCgd2"
    "ZXJzaW9uGAMgASgEIncKC0dldFJlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISIAoF"
    "ZXJyb3IYAiABKAsyES5rdnJwY3BiLktleUVycm9yEg0KBXZhbHVlGAMgASgMEhEKCW5vdF9mb3VuZBgEIAEoCCJtCg9C"
    "YXRjaEdldFJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIMCgRrZXlzGAIgAygMEg8KB3Zl"
    "cnNpb24YAyABKAQSEgoKcGFydGlhbF9vaxhvIAEoCEoECG4QbyJzChBCYXRjaEdldFJlc3BvbnNlEiQKDHJlZ2lvbl9l"
    "cnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISHgoFcGFpcnMYAiADKAsyDy5rdnJwY3BiLkt2UGFpchITCgt1bnJlYWRf"
    "a2V5cxhvIAEoDUoECG4QbyLDAQoLU2NhblJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIR"
    "CglzdGFydF9rZXkYAiABKAwSDQoFbGltaXQYAyABKA0SDwoHdmVyc2lvbhgEIAEoBBIPCgdlbmRfa2V5GGQgASgMEg8K"
    "B3JldmVyc2UYZSABKAgSFgoOYWNjZXB0c19wYWNrZWQYbiABKAgSEgoKcGFydGlhbF9vaxhvIAEoCBIQCghrZXlfb25s"
    "eRhwIAEoCCJ+CgxTY2FuUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIeCgVwYWly"
    "cxgCIAMoCzIPLmt2cnBjcGIuS3ZQYWlyEhQKDHBhY2tlZF9wYWlycxhuIAEoDBISCgpyZXN1bWVfa2V5GG8gASgMIlYK"
    "CE11dGF0aW9uEhcKAm9wGAEgASgOMgsua3ZycGNwYi5PcBILCgNrZXkYAiABKAwSDQoFdmFsdWUYAyABKAwSFQoNZm9y"
    "X3VwZGF0ZV90cxhkIAEoBCKdAgoPUHJld3JpdGVSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRl"
    "eHQSJAoJbXV0YXRpb25zGAIgAygLMhEua3ZycGNwYi5NdXRhdGlvbhIUCgxwcmltYXJ5X2xvY2sYAyABKAwSFQoNc3Rh"
    "cnRfdmVyc2lvbhgEIAEoBBIQCghsb2NrX3R0bBgFIAEoBBIRCglrZXlfY291bnQYZCABKA0SFQoNbWluX2NvbW1pdF90"
    "cxhlIAEoBBIYChB1c2VfYXN5bmNfY29tbWl0GGYgASgIEhMKC3NlY29uZGFyaWVzGGcgAygMEikKBXJlYWRzGGggASgL"
    "Mhoua3ZycGNwYi5TZXJpYWxpemFibGVSZWFkcyIrCgVSYW5nZRIRCglzdGFydF9rZXkYASABKAwSDwoHZW5kX2tleRgC"
    "IAEoDCJGChFTZXJpYWxpemFibGVSZWFkcxIRCglrZXlfY291bnQYASABKA0SHgoGcmFuZ2VzGAIgAygLMg4ua3ZycGNw"
    "Yi5SYW5nZSKmAQoQUHJld3JpdGVSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiEK"
    "BmVycm9ycxgCIAMoCzIRLmt2cnBjcGIuS2V5RXJyb3ISFgoOY29tbWl0X3ZlcnNpb24YZCABKAQSFQoNbWluX2NvbW1p"
    "dF90cxhlIAEoBBIUCgxpc19vbmx5X2NvcHkYZiABKAhKBAhuEG8ibwoNQ29tbWl0UmVxdWVzdBIhCgdjb250ZXh0GAEg"
    "ASgLMhAua3ZycGNwYi5Db250ZXh0EhUKDXN0YXJ0X3ZlcnNpb24YAiABKAQSDAoEa2V5cxgDIAMoDBIWCg5jb21taXRf"
    "dmVyc2lvbhgEIAEoBCJvCg5Db21taXRSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9y"
    "EiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIVCg1taW5fY29tbWl0X3RzGGQgASgEIn4KE1R4bkhlYXJ0"
    "QmVhdFJlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIUCgxwcmltYXJ5X2xvY2sYAiABKAwS"
    "FQoNc3RhcnRfdmVyc2lvbhgDIAEoBBIXCg9hZHZpc2VfbG9ja190dGwYBCABKAQicAoUVHhuSGVhcnRCZWF0UmVzcG9u"
    "c2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgCIAEoCzIRLmt2cnBjcGIuS2V5"
    "RXJyb3ISEAoIbG9ja190dGwYAyABKAQi3AEKFUNoZWNrVHhuU3RhdHVzUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAu"
    "a3ZycGNwYi5Db250ZXh0EhMKC3ByaW1hcnlfa2V5GAIgASgMEg8KB2xvY2tfdHMYAyABKAQSEgoKY3VycmVudF90cxgE"
    "IAEoBBIUCgxtZXRfbG9ja190dGwYZCABKAQSFwoPY2FsbGVyX3N0YXJ0X3RzGGUgASgEEhwKFG1ldF9wZXNzaW1pc3Rp"
    "Y19sb2NrGGYgASgIEhkKEWZvcmNlX3N5bmNfY29tbWl0GGcgASgIIr4BChZDaGVja1R4blN0YXR1c1Jlc3BvbnNlEiQK"
    "DHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISEAoIbG9ja190dGwYAiABKAQSFgoOY29tbWl0X3ZlcnNp"
    "b24YAyABKAQSHwoGYWN0aW9uGAQgASgOMg8ua3ZycGNwYi5BY3Rpb24SIAoFZXJyb3IYZCABKAsyES5rdnJwY3BiLktl"
    "eUVycm9yEhEKCWlzX3B1c2hlZBhlIAEoCCKOAQoUQmF0Y2hSb2xsYmFja1JlcXVlc3QSIQoHY29udGV4dBgBIAEoCzIQ"
    "Lmt2cnBjcGIuQ29udGV4dBIVCg1zdGFydF92ZXJzaW9uGAIgASgEEgwKBGtleXMYAyADKAwSEgoKaGFzX2ZhaWxlZBhu"
    "IAEoCBIaChJvbmx5X2lmX2luY29tcGxldGUYbyABKAgijgEKFUJhdGNoUm9sbGJhY2tSZXNwb25zZRIkCgxyZWdpb25f"
    "ZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAKBWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvchIWCg5jb21t"
    "aXRfdmVyc2lvbhhuIAEoBBIVCg1taW5fY29tbWl0X3RzGG8gASgEImYKElJlc29sdmVMb2NrUmVxdWVzdBIhCgdjb250"
    "ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EhUKDXN0YXJ0X3ZlcnNpb24YAiABKAQSFgoOY29tbWl0X3ZlcnNpb24Y"
    "AyABKAQiXQoTUmVzb2x2ZUxvY2tSZXNwb25zZRIkCgxyZWdpb25fZXJyb3IYASABKAsyDi5lcnJvcnBiLkVycm9yEiAK"
    "BWVycm9yGAIgASgLMhEua3ZycGNwYi5LZXlFcnJvciKcAQoIS2V5RXJyb3ISIQoGbG9ja2VkGAEgASgLMhEua3ZycGNw"
    "Yi5Mb2NrSW5mbxIRCglyZXRyeWFibGUYAiABKAkSDQoFYWJvcnQYAyABKAkSKAoIY29uZmxpY3QYBCABKAsyFi5rdnJw"
    "Y3BiLldyaXRlQ29uZmxpY3QSIQoHcmVmdXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVmdXNhbCJ+CghMb2NrSW5mbxIUCgxw"
    "cmltYXJ5X2xvY2sYASABKAwSFAoMbG9ja192ZXJzaW9uGAIgASgEEgsKA2tleRgDIAEoDBIQCghsb2NrX3R0bBgEIAEo"
    "BBIVCg1taW5fY29tbWl0X3RzGGUgASgEEhAKCGlzX2FzeW5jGGYgASgIImwKDVdyaXRlQ29uZmxpY3QSEAoIc3RhcnRf"
    "dHMYASABKAQSEwoLY29uZmxpY3RfdHMYAiABKAQSCwoDa2V5GAMgASgMEg8KB3ByaW1hcnkYBCABKAwSFgoOaXNfb25s"
    "eV9sb2NrZWQYbiABKAgiFAoSU3RvcmVTdGF0dXNSZXF1ZXN0IoICChNTdG9yZVN0YXR1c1Jlc3BvbnNlEiQKDHJlZ2lv"
    "bl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3ISDQoFZXJyb3IYAiABKAkSEgoKY2x1c3Rlcl9pZBgDIAEoBBIQCghz"
    "dG9yZV9pZBgEIAEoBBIdCgZzdG9yZXMYBSADKAsyDS5tZXRhcGIuU3RvcmUSIgoFcGVlcnMYBiADKAsyEy5rdnJwY3Bi"
    "LlBlZXJTdGF0dXMSDwoHc3RvcHBlZBgHIAEoCRIYChBoYXNfdHJhbnNhY3Rpb25zGAggASgIEiIKCGZpbmRpbmdzGAkg"
    "AygLMhAua3ZycGNwYi5GaW5kaW5nIk4KB0ZpbmRpbmcSDwoHcHJvYmxlbRgBIAEoDBIOCgZyZW1lZHkYAiABKAkSDwoH"
    "aXNfbm90ZRgDIAEoCBIRCglpc19yZW1vdGUYBCABKAgiwQEKClBlZXJTdGF0dXMSHgoGcmVnaW9uGAEgASgLMg4ubWV0"
    "YXBiLlJlZ2lvbhIMCgRyb2xlGAIgASgJEgwKBHRlcm0YAyABKAQSFwoPbGVhZGVyX3N0b3JlX2lkGAQgASgEEhMKC2Zp"
    "cnN0X2luZGV4GAUgASgEEhIKCmxhc3RfaW5kZXgYBiABKAQSEQoJY29tbWl0dGVkGAcgASgEEg8KB2FwcGxpZWQYCCAB"
    "KAQSEQoJbGFzdF90ZXJtGAkgASgEKkMKB1Jhd01vZGUSDgoKUmF3UmVjb3JkcxAAEhIKDlJhd1BsYWluQm91bmRzEAES"
    "FAoQUmF3RW5jb2RlZEJvdW5kcxACKnEKB1JlZnVzYWwSDQoJTm9SZWZ1c2FsEAASDgoKQmFkUmVxdWVzdBABEg4KCldy"
    "b25nU3RhdGUQAhIRCg1FbmNvZGVkQm91bmRzEAMSEgoOT3V0T2ZSZXNvdXJjZXMQBBIQCgxTdG9yZUZhaWx1cmUQBSou"
    "CgJPcBIHCgNQdXQQABIHCgNEZWwQARIMCghSb2xsYmFjaxACEggKBExvY2sQAypHCgZBY3Rpb24SDAoITm9BY3Rpb24Q"
    "ABIVChFUVExFeHBpcmVSb2xsYmFjaxABEhgKFExvY2tOb3RFeGlzdFJvbGxiYWNrEAJiBnByb3RvMwpGChFjb3Byb2Nl"
    "c3Nvci5wcm90bxILY29wcm9jZXNzb3IaDWVycm9ycGIucHJvdG8aDWt2cnBjcGIucHJvdG9iBnByb3RvMwq1EgoNa3Zl"
    "eHRwYi5wcm90bxIHa3ZleHRwYhoNZXJyb3JwYi5wcm90bxoNa3ZycGNwYi5wcm90byJuChRSYXdQdXRXaXRoVFRMUmVx"
    "dWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3ZycGNwYi5Db250ZXh0EgsKA2tleRgCIAEoDBINCgV2YWx1ZRgDIAEoDBIK"
    "CgJjZhgEIAEoCRILCgN0dGwYBSABKAQiUQoTUmF3R2V0S2V5VFRMUmVxdWVzdBIhCgdjb250ZXh0GAEgASgLMhAua3Zy"
    "cGNwYi5Db250ZXh0EgsKA2tleRgCIAEoDBIKCgJjZhgDIAEoCSKOAQoUUmF3R2V0S2V5VFRMUmVzcG9uc2USJAoMcmVn"
    "aW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchINCgVlcnJvchgCIAEoCRILCgN0dGwYAyABKAQSEQoJbm90X2Zv"
    "dW5kGAQgASgIEiEKB3JlZnVzYWwYbiABKA4yEC5rdnJwY3BiLlJlZnVzYWwiqwEKDVJhd0NBU1JlcXVlc3QSIQoHY29u"
    "dGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkYAiABKAwSDQoFdmFsdWUYAyABKAwSGgoScHJldmlvdXNf"
    "bm90X2V4aXN0GAQgASgIEhYKDnByZXZpb3VzX3ZhbHVlGAUgASgMEgoKAmNmGAYgASgJEgsKA3R0bBgHIAEoBBIOCgZk"
    "ZWxldGUYCCABKAgirQEKDlJhd0NBU1Jlc3BvbnNlEiQKDHJlZ2lvbl9lcnJvchgBIAEoCzIOLmVycm9ycGIuRXJyb3IS"
    "DQoFZXJyb3IYAiABKAkSDwoHc3VjY2VlZBgDIAEoCBIaChJwcmV2aW91c19ub3RfZXhpc3QYBCABKAgSFgoOcHJldmlv"
    "dXNfdmFsdWUYBSABKAwSIQoHcmVmdXNhbBhuIAEoDjIQLmt2cnBjcGIuUmVmdXNhbCKMAQoOQ2hhbmdlc1JlcXVlc3QS"
    "IQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBIRCglzdGFydF9rZXkYAiABKAwSFQoNc3RhcnRfdmVyc2lv"
    "bhgDIAEoBBIPCgdlbmRfa2V5GAQgASgMEg0KBWFmdGVyGAUgASgEEg0KBXVudGlsGAYgASgEIsUBCg9DaGFuZ2VzUmVz"
    "cG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgCIAEoCzIRLmt2cnBjcGIu"
    "S2V5RXJyb3ISIAoHY2hhbmdlcxgDIAMoCzIPLmt2ZXh0cGIuQ2hhbmdlEiAKBWxvY2tzGAQgAygLMhEua3ZycGNwYi5M"
    "b2NrSW5mbxIQCghuZXh0X2tleRgFIAEoDBIUCgxuZXh0X3ZlcnNpb24YBiABKAQiSwoGQ2hhbmdlEgsKA2tleRgBIAEo"
    "DBIWCg5jb21taXRfdmVyc2lvbhgCIAEoBBISCgV2YWx1ZRgDIAEoDEgAiAEBQggKBl92YWx1ZSLmAQoLTG9ja1JlcXVl"
    "c3QSIQoHY29udGV4dBgBIAEoCzIQLmt2cnBjcGIuQ29udGV4dBILCgNrZXkYAiABKAwSFAoMcHJpbWFyeV9sb2NrGAMg"
    "ASgMEhUKDXN0YXJ0X3ZlcnNpb24YBCABKAQSEAoIbG9ja190dGwYBSABKAQSFQoNaXNfZmlyc3RfbG9jaxgGIAEoCBIU"
    "Cgx3YWl0X3RpbWVvdXQYByABKAMSEQoJbW9yZV9rZXlzGAggAygMEhEKCXdhaXRlZF9tcxgJIAEoDRIVCg1pc19yZXBl"
    "YXRhYmxlGAogASgIIvgBCgxMb2NrUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEgASgLMg4uZXJyb3JwYi5FcnJvchIg"
    "CgVlcnJvchgCIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISDwoHaGVsZF9ieRgDIAEoBBIjCghkZWFkbG9jaxgEIAMoCzIR"
    "Lmt2ZXh0cGIuTG9ja1dhaXQSEgoFdmFsdWUYBSABKAxIAIgBARIWCg5jb21taXRfdmVyc2lvbhgGIAEoBBIiCgRtb3Jl"
    "GAcgAygLMhQua3ZleHRwYi5Mb2NrZWRWYWx1ZRIQCghwYXVzZV9tcxgIIAEoDUIICgZfdmFsdWUiQwoLTG9ja2VkVmFs"
    "dWUSEgoFdmFsdWUYASABKAxIAIgBARIWCg5jb21taXRfdmVyc2lvbhgCIAEoBEIICgZfdmFsdWUiVgoITG9ja1dhaXQS"
    "DgoGd2FpdGVyGAEgASgEEg0KBW93bmVyGAIgASgEEgsKA2tleRgEIAEoDBILCgN0YWcYBSABKAwSEQoJd2FpdGVkX21z"
    "GAYgASgEIqwBCg1SYW5nZXNSZXF1ZXN0EiEKB2NvbnRleHQYASABKAsyEC5rdnJwY3BiLkNvbnRleHQSHgoGcmFuZ2Vz"
    "GAIgAygLMg4ua3ZycGNwYi5SYW5nZRIVCg1zdGFydF92ZXJzaW9uGAMgASgEEhYKDmNvbW1pdF92ZXJzaW9uGAQgASgE"
    "EikKC3Jlc2VydmF0aW9uGAUgASgLMhQua3ZleHRwYi5SZXNlcnZhdGlvbiI4CgtSZXNlcnZhdGlvbhIKCgJpZBgBIAEo"
    "BBINCgVzaW5jZRgCIAEoBBIOCgZ0dGxfbXMYAyABKA0ibAoOUmFuZ2VzUmVzcG9uc2USJAoMcmVnaW9uX2Vycm9yGAEg"
    "ASgLMg4uZXJyb3JwYi5FcnJvchIgCgVlcnJvchgCIAEoCzIRLmt2cnBjcGIuS2V5RXJyb3ISEgoKcmVzdW1lX2tleRgD"
    "IAEoDCLGAQoJQ2FsbEJhdGNoEgsKA2lkcxgBIAMoBBINCgVjb2RlcxgCIAMoBRINCgVzaXplcxgDIAMoDRIOCgZib2Rp"
    "ZXMYBCABKAwifgoGTWV0aG9kEggKBFBpbmcQABIKCgZSYXdHZXQQARIKCgZSYXdQdXQQAhINCglSYXdEZWxldGUQAxIJ"
    "CgVLdkdldBAEEg4KCkt2UHJld3JpdGUQBRIMCghLdkNvbW1pdBAGEg4KCkt2QmF0Y2hHZXQQBxIKCgZLdkxvY2sQCGIG"
    "cHJvdG8zCkkKE3JhZnRfc2VydmVycGIucHJvdG8SDXJhZnRfc2VydmVycGIaDWVyYWZ0cGIucHJvdG8aDG1ldGFwYi5w"
    "cm90b2IGcHJvdG8zCmgKDnRpbnlrdnBiLnByb3RvEgh0aW55a3ZwYhoRY29wcm9jZXNzb3IucHJvdG8aDWt2ZXh0cGIu"
    "cHJvdG8aDWt2cnBjcGIucHJvdG8aE3JhZnRfc2VydmVycGIucHJvdG9iBnByb3RvMw=="
)


@_SCHEMA.message("metapb.Store")
class Store(Message):
    id: int = DEFAULT
    address: str = DEFAULT
    state: int = DEFAULT
    location: str = DEFAULT
    format_level_max: int = DEFAULT


@_SCHEMA.message("metapb.RegionEpoch")
class RegionEpoch(Message):
    conf_ver: int = DEFAULT
    version: int = DEFAULT


@_SCHEMA.message("metapb.Region")
class Region(Message):
    id: int = DEFAULT
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT
    region_epoch: RegionEpoch = DEFAULT
    peers: list[Peer] = DEFAULT
    merge: Merge = DEFAULT


@_SCHEMA.message("metapb.Merge")
class Merge(Message):
    left: Region = DEFAULT
    right: Region = DEFAULT
    merged: Region = DEFAULT
    is_committed: bool = DEFAULT


@_SCHEMA.message("metapb.Peer")
class Peer(Message):
    id: int = DEFAULT
    store_id: int = DEFAULT
    is_learner: bool = DEFAULT


@_SCHEMA.message("schedulerpb.RequestHeader")
class RequestHeader(Message):
    cluster_id: int = DEFAULT


@_SCHEMA.message("schedulerpb.ResponseHeader")
class ResponseHeader(Message):
    cluster_id: int = DEFAULT
    error: SchedulerError = DEFAULT


@_SCHEMA.message("schedulerpb.Error")
class SchedulerError(Message):
    type: int = DEFAULT
    message: str = DEFAULT


@_SCHEMA.message("schedulerpb.GetMembersRequest")
class GetMembersRequest(Message):
    header: RequestHeader = DEFAULT


@_SCHEMA.message("schedulerpb.GetMembersResponse")
class GetMembersResponse(Message):
    header: ResponseHeader = DEFAULT
    members: list[Member] = DEFAULT
    leader: Member = DEFAULT
    etcd_leader: Member = DEFAULT


@_SCHEMA.message("schedulerpb.Member")
class Member(Message):
    name: str = DEFAULT
    member_id: int = DEFAULT
    peer_urls: list[str] = DEFAULT
    client_urls: list[str] = DEFAULT
    leader_priority: int = DEFAULT


@_SCHEMA.message("schedulerpb.TsoRequest")
class TsoRequest(Message):
    header: RequestHeader = DEFAULT
    count: int = DEFAULT
    is_from_store: bool = DEFAULT


@_SCHEMA.message("schedulerpb.TsoResponse")
class TsoResponse(Message):
    header: ResponseHeader = DEFAULT
    count: int = DEFAULT
    timestamp: Timestamp = DEFAULT
    wait_ms: int = DEFAULT


@_SCHEMA.message("schedulerpb.Timestamp")
class Timestamp(Message):
    physical: int = DEFAULT
    logical: int = DEFAULT


@_SCHEMA.message("schedulerpb.GetAllStoresRequest")
class GetAllStoresRequest(Message):
    header: RequestHeader = DEFAULT
    exclude_tombstone_stores: bool = DEFAULT


@_SCHEMA.message("schedulerpb.GetAllStoresResponse")
class GetAllStoresResponse(Message):
    header: ResponseHeader = DEFAULT
    stores: list[Store] = DEFAULT
    statuses: list[StoreStatus] = DEFAULT


@_SCHEMA.message("schedulerpb.StoreStatus")
class StoreStatus(Message):
    stats: StoreStats = DEFAULT
    silent_seconds: int = DEFAULT
    leader_count: int = DEFAULT
    is_dead: bool = DEFAULT


@_SCHEMA.message("schedulerpb.ScanRegionsRequest")
class ScanRegionsRequest(Message):
    header: RequestHeader = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("schedulerpb.ScanRegionsResponse")
class ScanRegionsResponse(Message):
    header: ResponseHeader = DEFAULT
    regions: list[Region] = DEFAULT
    leaders: list[Peer] = DEFAULT


@_SCHEMA.message("schedulerpb.StoreStats")
class StoreStats(Message):
    store_id: int = DEFAULT
    capacity: int = DEFAULT
    available: int = DEFAULT
    region_count: int = DEFAULT
    sending_snap_count: int = DEFAULT
    receiving_snap_count: int = DEFAULT
    start_time: int = DEFAULT
    applying_snap_count: int = DEFAULT
    is_busy: bool = DEFAULT
    used_size: int = DEFAULT
    interval: TimeInterval = DEFAULT
    cpu_usages: list[RecordPair] = DEFAULT
    read_io_rates: list[RecordPair] = DEFAULT
    write_io_rates: list[RecordPair] = DEFAULT
    op_latencies: list[RecordPair] = DEFAULT
    requests_per_second: int = DEFAULT
    region_bytes: int = DEFAULT
    region_requests: int = DEFAULT
    ingestions: int = DEFAULT
    milliprocessors: int = DEFAULT
    utilization: int = DEFAULT
    is_stopping: bool = DEFAULT


@_SCHEMA.message("schedulerpb.TimeInterval")
class TimeInterval(Message):
    start_timestamp: int = DEFAULT
    end_timestamp: int = DEFAULT


@_SCHEMA.message("schedulerpb.RecordPair")
class RecordPair(Message):
    key: str = DEFAULT
    value: int = DEFAULT


@_SCHEMA.message("schedulerpb.GetGCSafePointRequest")
class GetGCSafePointRequest(Message):
    header: RequestHeader = DEFAULT
    wants_clock_history: bool = DEFAULT


@_SCHEMA.message("schedulerpb.GetGCSafePointResponse")
class GetGCSafePointResponse(Message):
    header: ResponseHeader = DEFAULT
    safe_point: int = DEFAULT
    clock_history: ClockHistory = DEFAULT


@_SCHEMA.message("schedulerpb.ClockHistory")
class ClockHistory(Message):
    periods: list[ClockPeriod] = DEFAULT
    jumps: list[Jump] = DEFAULT


@_SCHEMA.message("schedulerpb.UpdateGCSafePointRequest")
class UpdateGCSafePointRequest(Message):
    header: RequestHeader = DEFAULT
    safe_point: int = DEFAULT
    hold: SafePointHold = DEFAULT


@_SCHEMA.message("schedulerpb.SafePointHold")
class SafePointHold(Message):
    timestamp: int = DEFAULT
    until: int = DEFAULT


@_SCHEMA.message("schedulerpb.UpdateGCSafePointResponse")
class UpdateGCSafePointResponse(Message):
    header: ResponseHeader = DEFAULT
    new_safe_point: int = DEFAULT


@_SCHEMA.message("errorpb.Error")
class RegionError(Message):
    message: str = DEFAULT
    not_leader: NotLeader = DEFAULT
    region_not_found: RegionNotFound = DEFAULT
    key_not_in_region: KeyNotInRegion = DEFAULT
    epoch_not_match: EpochNotMatch = DEFAULT
    stale_command: StaleCommand = DEFAULT
    store_not_match: StoreNotMatch = DEFAULT
    server_is_busy: ServerIsBusy = DEFAULT
    fresh_ticket: WriteTicket = DEFAULT


@_SCHEMA.message("errorpb.NotLeader")
class NotLeader(Message):
    region_id: int = DEFAULT
    leader: Peer = DEFAULT
    leader_address: str = DEFAULT


@_SCHEMA.message("errorpb.StoreNotMatch")
class StoreNotMatch(Message):
    request_store_id: int = DEFAULT
    actual_store_id: int = DEFAULT
    is_about_cluster: bool = DEFAULT
    actual_cluster_id: int = DEFAULT


@_SCHEMA.message("errorpb.WriteTicket")
class WriteTicket(Message):
    issuer: int = DEFAULT
    issued_ns: int = DEFAULT
    fence: int = DEFAULT
    lifetime_ns: int = DEFAULT
    write_id: int = DEFAULT
    retry_age_ns: int = DEFAULT


@_SCHEMA.message("errorpb.RegionNotFound")
class RegionNotFound(Message):
    region_id: int = DEFAULT


@_SCHEMA.message("errorpb.KeyNotInRegion")
class KeyNotInRegion(Message):
    key: bytes = DEFAULT
    region_id: int = DEFAULT
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("errorpb.EpochNotMatch")
class EpochNotMatch(Message):
    current_regions: list[Region] = DEFAULT


@_SCHEMA.message("errorpb.StaleCommand")
class StaleCommand(Message):
    pass


@_SCHEMA.message("errorpb.ServerIsBusy")
class ServerIsBusy(Message):
    reason: str = DEFAULT
    is_disk_full: bool = DEFAULT
    backoff_ms: int = DEFAULT


@_SCHEMA.message("kvrpcpb.Context")
class Context(Message):
    region_id: int = DEFAULT
    region_epoch: RegionEpoch = DEFAULT
    peer: Peer = DEFAULT
    term: int = DEFAULT
    cluster_id: int = DEFAULT
    asks_for_cluster: bool = DEFAULT
    ticket: WriteTicket = DEFAULT
    raw_mode: int = DEFAULT
    passed_locks: list[int] = DEFAULT
    timeout_ms: int = DEFAULT
    queued_ms: int = DEFAULT
    read_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawGetRequest")
class RawGetRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawGetResponse")
class RawGetResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    value: bytes = DEFAULT
    not_found: bool = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawPutRequest")
class RawPutRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawPutResponse")
class RawPutResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawDeleteRequest")
class RawDeleteRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvrpcpb.RawDeleteResponse")
class RawDeleteResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.RawScanRequest")
class RawScanRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    cf: str = DEFAULT
    partial_ok: bool = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.RawScanResponse")
class RawScanResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    kvs: list[KvPair] = DEFAULT
    more: bool = DEFAULT
    next_key: bytes = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.KvPair")
class KvPair(Message):
    error: KeyProblem = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.GetRequest")
class GetRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.GetResponse")
class GetResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    value: bytes = DEFAULT
    not_found: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchGetRequest")
class BatchGetRequest(Message):
    context: Context = DEFAULT
    keys: list[bytes] = DEFAULT
    version: int = DEFAULT
    partial_ok: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchGetResponse")
class BatchGetResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT
    unread_keys: int = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanRequest")
class ScanRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    limit: int = DEFAULT
    version: int = DEFAULT
    end_key: bytes = DEFAULT
    reverse: bool = DEFAULT
    accepts_packed: bool = DEFAULT
    partial_ok: bool = DEFAULT
    key_only: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.ScanResponse")
class ScanResponse(Message):
    region_error: RegionError = DEFAULT
    pairs: list[KvPair] = DEFAULT
    packed_pairs: bytes = DEFAULT
    resume_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.Mutation")
class Mutation(Message):
    op: int = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    for_update_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.PrewriteRequest")
class PrewriteRequest(Message):
    context: Context = DEFAULT
    mutations: list[Mutation] = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    lock_ttl: int = DEFAULT
    key_count: int = DEFAULT
    min_commit_ts: int = DEFAULT
    use_async_commit: bool = DEFAULT
    secondaries: list[bytes] = DEFAULT
    reads: SerializableReads = DEFAULT


@_SCHEMA.message("kvrpcpb.Range")
class Range(Message):
    start_key: bytes = DEFAULT
    end_key: bytes = DEFAULT


@_SCHEMA.message("kvrpcpb.SerializableReads")
class SerializableReads(Message):
    key_count: int = DEFAULT
    ranges: list[Range] = DEFAULT


@_SCHEMA.message("kvrpcpb.PrewriteResponse")
class PrewriteResponse(Message):
    region_error: RegionError = DEFAULT
    errors: list[KeyProblem] = DEFAULT
    commit_version: int = DEFAULT
    min_commit_ts: int = DEFAULT
    is_only_copy: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.CommitRequest")
class CommitRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    keys: list[bytes] = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.CommitResponse")
class CommitResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    min_commit_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.TxnHeartBeatRequest")
class TxnHeartBeatRequest(Message):
    context: Context = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    advise_lock_ttl: int = DEFAULT


@_SCHEMA.message("kvrpcpb.TxnHeartBeatResponse")
class TxnHeartBeatResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    lock_ttl: int = DEFAULT


@_SCHEMA.message("kvrpcpb.CheckTxnStatusRequest")
class CheckTxnStatusRequest(Message):
    context: Context = DEFAULT
    primary_key: bytes = DEFAULT
    lock_ts: int = DEFAULT
    current_ts: int = DEFAULT
    met_lock_ttl: int = DEFAULT
    caller_start_ts: int = DEFAULT
    met_pessimistic_lock: bool = DEFAULT
    force_sync_commit: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.CheckTxnStatusResponse")
class CheckTxnStatusResponse(Message):
    region_error: RegionError = DEFAULT
    lock_ttl: int = DEFAULT
    commit_version: int = DEFAULT
    action: int = DEFAULT
    error: KeyProblem = DEFAULT
    is_pushed: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchRollbackRequest")
class BatchRollbackRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    keys: list[bytes] = DEFAULT
    has_failed: bool = DEFAULT
    only_if_incomplete: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.BatchRollbackResponse")
class BatchRollbackResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    commit_version: int = DEFAULT
    min_commit_ts: int = DEFAULT


@_SCHEMA.message("kvrpcpb.ResolveLockRequest")
class ResolveLockRequest(Message):
    context: Context = DEFAULT
    start_version: int = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvrpcpb.ResolveLockResponse")
class ResolveLockResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT


@_SCHEMA.message("kvrpcpb.KeyError")
class KeyProblem(Message):
    locked: LockInfo = DEFAULT
    retryable: str = DEFAULT
    abort: str = DEFAULT
    conflict: WriteConflict = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvrpcpb.LockInfo")
class LockInfo(Message):
    primary_lock: bytes = DEFAULT
    lock_version: int = DEFAULT
    key: bytes = DEFAULT
    lock_ttl: int = DEFAULT
    min_commit_ts: int = DEFAULT
    is_async: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.WriteConflict")
class WriteConflict(Message):
    start_ts: int = DEFAULT
    conflict_ts: int = DEFAULT
    key: bytes = DEFAULT
    primary: bytes = DEFAULT
    is_only_locked: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.StoreStatusRequest")
class StoreStatusRequest(Message):
    pass


@_SCHEMA.message("kvrpcpb.StoreStatusResponse")
class StoreStatusResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    cluster_id: int = DEFAULT
    store_id: int = DEFAULT
    stores: list[Store] = DEFAULT
    peers: list[PeerStatus] = DEFAULT
    stopped: str = DEFAULT
    has_transactions: bool = DEFAULT
    findings: list[Finding] = DEFAULT


@_SCHEMA.message("kvrpcpb.Finding")
class Finding(Message):
    problem: bytes = DEFAULT
    remedy: str = DEFAULT
    is_note: bool = DEFAULT
    is_remote: bool = DEFAULT


@_SCHEMA.message("kvrpcpb.PeerStatus")
class PeerStatus(Message):
    region: Region = DEFAULT
    role: str = DEFAULT
    term: int = DEFAULT
    leader_store_id: int = DEFAULT
    first_index: int = DEFAULT
    last_index: int = DEFAULT
    committed: int = DEFAULT
    applied: int = DEFAULT
    last_term: int = DEFAULT


@_SCHEMA.message("kvextpb.RawPutWithTTLRequest")
class RawPutWithTTLRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    cf: str = DEFAULT
    ttl: int = DEFAULT


@_SCHEMA.message("kvextpb.RawGetKeyTTLRequest")
class RawGetKeyTTLRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    cf: str = DEFAULT


@_SCHEMA.message("kvextpb.RawGetKeyTTLResponse")
class RawGetKeyTTLResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    ttl: int = DEFAULT
    not_found: bool = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvextpb.RawCASRequest")
class RawCASRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    value: bytes = DEFAULT
    previous_not_exist: bool = DEFAULT
    previous_value: bytes = DEFAULT
    cf: str = DEFAULT
    ttl: int = DEFAULT
    delete: bool = DEFAULT


@_SCHEMA.message("kvextpb.RawCASResponse")
class RawCASResponse(Message):
    region_error: RegionError = DEFAULT
    error: str = DEFAULT
    succeed: bool = DEFAULT
    previous_not_exist: bool = DEFAULT
    previous_value: bytes = DEFAULT
    refusal: int = DEFAULT


@_SCHEMA.message("kvextpb.ChangesRequest")
class ChangesRequest(Message):
    context: Context = DEFAULT
    start_key: bytes = DEFAULT
    start_version: int = DEFAULT
    end_key: bytes = DEFAULT
    after: int = DEFAULT
    until: int = DEFAULT


@_SCHEMA.message("kvextpb.ChangesResponse")
class ChangesResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    changes: list[Change] = DEFAULT
    locks: list[LockInfo] = DEFAULT
    next_key: bytes = DEFAULT
    next_version: int = DEFAULT


@_SCHEMA.message("kvextpb.Change")
class Change(Message):
    key: bytes = DEFAULT
    commit_version: int = DEFAULT
    value: bytes = DEFAULT


@_SCHEMA.message("kvextpb.LockRequest")
class LockRequest(Message):
    context: Context = DEFAULT
    key: bytes = DEFAULT
    primary_lock: bytes = DEFAULT
    start_version: int = DEFAULT
    lock_ttl: int = DEFAULT
    is_first_lock: bool = DEFAULT
    wait_timeout: int = DEFAULT
    more_keys: list[bytes] = DEFAULT
    waited_ms: int = DEFAULT
    is_repeatable: bool = DEFAULT


@_SCHEMA.message("kvextpb.LockResponse")
class LockResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    held_by: int = DEFAULT
    deadlock: list[LockWait] = DEFAULT
    value: bytes = DEFAULT
    commit_version: int = DEFAULT
    more: list[LockedValue] = DEFAULT
    pause_ms: int = DEFAULT


@_SCHEMA.message("kvextpb.LockedValue")
class LockedValue(Message):
    value: bytes = DEFAULT
    commit_version: int = DEFAULT


@_SCHEMA.message("kvextpb.LockWait")
class LockWait(Message):
    waiter: int = DEFAULT
    owner: int = DEFAULT
    key: bytes = DEFAULT
    tag: bytes = DEFAULT
    waited_ms: int = DEFAULT


@_SCHEMA.message("kvextpb.RangesRequest")
class RangesRequest(Message):
    context: Context = DEFAULT
    ranges: list[Range] = DEFAULT
    start_version: int = DEFAULT
    commit_version: int = DEFAULT
    reservation: Reservation = DEFAULT


@_SCHEMA.message("kvextpb.Reservation")
class Reservation(Message):
    id: int = DEFAULT
    since: int = DEFAULT
    ttl_ms: int = DEFAULT


@_SCHEMA.message("kvextpb.RangesResponse")
class RangesResponse(Message):
    region_error: RegionError = DEFAULT
    error: KeyProblem = DEFAULT
    resume_key: bytes = DEFAULT


@_SCHEMA.message("kvextpb.CallBatch")
class CallBatch(Message):
    ids: list[int] = DEFAULT
    codes: list[int] = DEFAULT
    sizes: list[int] = DEFAULT
    bodies: bytes = DEFAULT


@_SCHEMA.message("schedulerpb.ClockHistory.Period")
class ClockPeriod(Message):
    first_ms: int = DEFAULT
    last_ms: int = DEFAULT
    error_ms: int = DEFAULT
    steady_since_ms: int = DEFAULT


@_SCHEMA.message("schedulerpb.ClockHistory.Jump")
class Jump(Message):
    from_ms: int = DEFAULT
    to_ms: int = DEFAULT


RAW_MODE_RAW_RECORDS = 0
RAW_MODE_RAW_PLAIN_BOUNDS = 1
RAW_MODE_RAW_ENCODED_BOUNDS = 2
REFUSAL_NO_REFUSAL = 0
REFUSAL_BAD_REQUEST = 1
REFUSAL_WRONG_STATE = 2
REFUSAL_ENCODED_BOUNDS = 3
REFUSAL_OUT_OF_RESOURCES = 4
REFUSAL_STORE_FAILURE = 5
OP_PUT = 0
OP_DEL = 1
OP_ROLLBACK = 2
OP_LOCK = 3
GET_MEMBERS = Method(
    "/schedulerpb.Scheduler/GetMembers",
    GetMembersRequest, GetMembersResponse, None
)
TSO = Method(
    "/schedulerpb.Scheduler/Tso",
    TsoRequest, TsoResponse, None
)
GET_ALL_STORES = Method(
    "/schedulerpb.Scheduler/GetAllStores",
    GetAllStoresRequest, GetAllStoresResponse, None
)
SCAN_REGIONS = Method(
    "/schedulerpb.Scheduler/ScanRegions",
    ScanRegionsRequest, ScanRegionsResponse, None
)
GET_GC_SAFE_POINT = Method(
    "/schedulerpb.Scheduler/GetGCSafePoint",
    GetGCSafePointRequest, GetGCSafePointResponse, None
)
UPDATE_GC_SAFE_POINT = Method(
    "/schedulerpb.Scheduler/UpdateGCSafePoint",
    UpdateGCSafePointRequest, UpdateGCSafePointResponse, None
)
RAW_GET = Method(
    "/tinykvpb.TinyKv/RawGet",
    RawGetRequest, RawGetResponse, 1
)
RAW_PUT = Method(
    "/tinykvpb.TinyKv/RawPut",
    RawPutRequest, RawPutResponse, 2
)
RAW_DELETE = Method(
    "/tinykvpb.TinyKv/RawDelete",
    RawDeleteRequest, RawDeleteResponse, 3
)
RAW_SCAN = Method(
    "/tinykvpb.TinyKv/RawScan",
    RawScanRequest, RawScanResponse, None
)
RAW_PUT_WITH_TTL = Method(
    "/tinykvpb.TinyKv/RawPutWithTTL",
    RawPutWithTTLRequest, RawPutResponse, None
)
RAW_GET_KEY_TTL = Method(
    "/tinykvpb.TinyKv/RawGetKeyTTL",
    RawGetKeyTTLRequest, RawGetKeyTTLResponse, None
)
RAW_COMPARE_AND_SWAP = Method(
    "/tinykvpb.TinyKv/RawCompareAndSwap",
    RawCASRequest, RawCASResponse, None
)
KV_GET = Method(
    "/tinykvpb.TinyKv/KvGet",
    GetRequest, GetResponse, 4
)
KV_BATCH_GET = Method(
    "/tinykvpb.TinyKv/KvBatchGet",
    BatchGetRequest, BatchGetResponse, 7
)
KV_SCAN = Method(
    "/tinykvpb.TinyKv/KvScan",
    ScanRequest, ScanResponse, None
)
KV_CHANGES = Method(
    "/tinykvpb.TinyKv/KvChanges",
    ChangesRequest, ChangesResponse, None
)
KV_LOCK = Method(
    "/tinykvpb.TinyKv/KvLock",
    LockRequest, LockResponse, None
)
KV_PREWRITE = Method(
    "/tinykvpb.TinyKv/KvPrewrite",
    PrewriteRequest, PrewriteResponse, 5
)
KV_COMMIT = Method(
    "/tinykvpb.TinyKv/KvCommit",
    CommitRequest, CommitResponse, 6
)
KV_BATCH_ROLLBACK = Method(
    "/tinykvpb.TinyKv/KvBatchRollback",
    BatchRollbackRequest, BatchRollbackResponse, None
)
KV_CHECK_TXN_STATUS = Method(
    "/tinykvpb.TinyKv/KvCheckTxnStatus",
    CheckTxnStatusRequest, CheckTxnStatusResponse, None
)
KV_RESOLVE_LOCK = Method(
    "/tinykvpb.TinyKv/KvResolveLock",
    ResolveLockRequest, ResolveLockResponse, None
)
KV_TXN_HEART_BEAT = Method(
    "/tinykvpb.TinyKv/KvTxnHeartBeat",
    TxnHeartBeatRequest, TxnHeartBeatResponse, None
)
KV_CHECK_READS = Method(
    "/tinykvpb.TinyKv/KvCheckReads",
    RangesRequest, RangesResponse, None
)
KV_RESERVE = Method(
    "/tinykvpb.TinyKv/KvReserve",
    RangesRequest, RangesResponse, None
)
BATCH_CALLS = Method(
    "/tinykvpb.TinyKv/BatchCalls",
    CallBatch, CallBatch, None
)
STORE_STATUS = Method(
    "/tinykvpb.TinyKv/StoreStatus",
    StoreStatusRequest, StoreStatusResponse, None
)
