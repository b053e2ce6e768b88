# The wire messages: code generated from mosix.proto, and the table of who may send each type when.

gen_mosix = custom_target('mosix.pb-c',
  input: 'mosix.proto',
  output: ['mosix.pb-c.c', 'mosix.pb-c.h'],
  command: [protoc_c, '--proto_path=@CURRENT_SOURCE_DIR@', '--c_out=@OUTDIR@', '@INPUT@'],
)

lib_proto_gen = static_library('proto-gen', gen_mosix,
  c_args: lax,
  dependencies: dep_protobuf,
)
lib_proto = static_library('proto', 'messages.c', gen_mosix[1],
  include_directories: root_inc,
  dependencies: dep_protobuf,
)
dep_proto = declare_dependency(
  sources: gen_mosix[1],
  link_with: [lib_proto, lib_proto_gen],
  include_directories: root_inc,
  dependencies: dep_protobuf,
)
