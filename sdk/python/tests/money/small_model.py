"""`small_model.py FILE`: downloads SmolLM2-135M-Instruct (Hugging Face, Apache-2.0), and converts it for llama.cpp."""

import json
import sys
from pathlib import Path

import gguf
import numpy as np
from huggingface_hub import hf_hub_download


def fetched(name: str) -> Path:
    return Path(hf_hub_download("HuggingFaceTB/SmolLM2-135M-Instruct", name))


def convert(file: str) -> None:
    config, words, chat = (
        json.loads(fetched(f"{it}.json").read_text()) for it in ("config", "tokenizer", "tokenizer_config")
    )
    heads = {"q_proj": config["num_attention_heads"], "k_proj": config["num_key_value_heads"]}
    tokens = sorted(words["model"]["vocab"], key=words["model"]["vocab"].get)
    special, writer = {one["content"] for one in words["added_tokens"]}, gguf.GGUFWriter(file, "llama")
    for name, value in {
        "context_length": config["max_position_embeddings"],
        "embedding_length": config["hidden_size"],
        "block_count": config["num_hidden_layers"],
        "feed_forward_length": config["intermediate_size"],
        "head_count": heads["q_proj"],
        "head_count_kv": heads["k_proj"],
        "layer_norm_rms_eps": config["rms_norm_eps"],
        "rope_freq_base": config["rope_theta"],
        "tokenizer_model": "gpt2",
        "tokenizer_pre": "smollm",
        "token_list": tokens,
        "token_types": [gguf.TokenType.CONTROL if one in special else gguf.TokenType.NORMAL for one in tokens],
        "token_merges": [one if isinstance(one, str) else " ".join(one) for one in words["model"]["merges"]],
        "bos_token_id": config["bos_token_id"],
        "eos_token_id": config["eos_token_id"],
        "add_bos_token": False,
        "chat_template": chat["chat_template"],
    }.items():
        getattr(writer, f"add_{name}")(value)
    data = fetched("model.safetensors").read_bytes()
    start = 8 + int.from_bytes(data[:8], "little")
    names = gguf.get_tensor_name_map(gguf.MODEL_ARCH.LLAMA, config["num_hidden_layers"])
    for name, about in json.loads(data[8:start]).items():
        if "shape" not in about:
            continue
        # bfloat16 is the upper half of float32.
        halves = np.frombuffer(data, "<u2", np.prod(about["shape"]), start + about["data_offsets"][0])
        tensor = (halves.astype("<u4") << 16).view("<f4").reshape(about["shape"])
        if count := heads.get(name.split(".")[-2]):  # llama.cpp interleaves the halves of each head.
            tensor = tensor.reshape(count, 2, -1, tensor.shape[1]).swapaxes(1, 2).reshape(tensor.shape)
        writer.add_tensor(names.get_name(name, (".weight",)), tensor.astype("f2") if tensor.ndim == 2 else tensor)
    writer.write_header_to_file()
    writer.write_kv_data_to_file()
    writer.write_tensors_to_file()
    writer.close()


if __name__ == "__main__":
    convert(sys.argv[1])
